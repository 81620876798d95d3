// SPDX-License-Identifier: Apache-2.0
#![allow(non_upper_case_globals)]
mod parley;
use parley::*;

manifest!(
    "abi=3
    kind=object
    name=high_score
    version=0.1.0
    summary=Remembers the highest number that it was offered.
    fault_model=any
    note=records|An offer was higher than all earlier ones."
);

// The method `offer` is its number in 8 bytes. Every other method only reads.
#[derive(Clone)]
pub struct Score {
    highest: u64,
    records: Note,
}

unsafe fn number(bytes: Bytes) -> Option<u64> {
    Some(u64::from_le_bytes(bytes.get().try_into().ok()?))
}

unsafe extern "C" fn create(config: *const Config) -> Box<Score> {
    Box::new(Score { highest: 0, records: Note::new(config, c"records") })
}

unsafe extern "C" fn apply(score: &mut Score, method: Bytes, result: *mut Output) {
    if let Some(offer) = number(method).filter(|&offer| offer > score.highest) {
        score.highest = offer;
        score.records.count(1);
    }
    snapshot(score, result);
}

unsafe extern "C" fn reads_only(_: &Score, method: Bytes) -> i32 {
    number(method).is_none().into()
}

unsafe extern "C" fn snapshot(score: &Score, out: *mut Output) {
    append(out, &score.highest.to_le_bytes());
}

unsafe extern "C" fn restore(score: &mut Score, bytes: Bytes) -> i32 {
    number(bytes).map(|n| score.highest = n).is_some().into()
}

unsafe extern "C" fn parse_method(_: &Score, text: Bytes, method: *mut Output) -> i32 {
    let text = String::from_utf8_lossy(text.get());
    match text.strip_prefix("offer ").map(str::parse::<u64>) {
        Some(Ok(n)) => append(method, &n.to_le_bytes()),
        None if text == "get" => append(method, b"g"),
        _ => return 0,
    }
    1
}

unsafe extern "C" fn describe(_: &Score, result: Bytes, text: *mut Output) {
    let words = number(result).map_or("(not understood)".into(), |n| n.to_string());
    append(text, words.as_bytes());
}

unsafe extern "C" fn examples(_: &Score, text: *mut Output) {
    append(text, b"offer {n}\nget\n");
}

#[no_mangle]
pub static parley_c_object: Object<Score> = Object {
    struct_size: size_of::<Object<Score>>(),
    create,
    destroy,
    clone,
    apply,
    reads_only,
    snapshot,
    restore,
    parse_method,
    describe,
    examples,
    describe_snapshot: None,
    partition: None,
    compatible_version: std::ptr::null(),
    compatible_settings: std::ptr::null(),
};
