// SPDX-License-Identifier: Apache-2.0
#![allow(non_upper_case_globals)]
use std::ffi::c_void;

const MANIFEST: &str = "abi=1
kind=object
name=high_score
version=0.1.0
summary=Remembers the highest number that it was offered.
fault_model=any
";

// Parley reads the manifest from the file, so it must be an array and not a reference.
#[no_mangle]
pub static parley_c_manifest: [u8; MANIFEST.len()] = {
    let mut array = [0; MANIFEST.len()];
    let mut i = 0;
    while i < array.len() {
        array[i] = MANIFEST.as_bytes()[i];
        i += 1;
    }
    array
};

#[repr(C)]
struct Bytes {
    data: *const u8,
    size: usize,
}

impl Bytes {
    fn get(&self) -> &[u8] {
        // SAFETY: Parley passes a non-null pointer that is valid until the call returns.
        unsafe { std::slice::from_raw_parts(self.data, self.size) }
    }
}

// Only the beginning of Parley's struct is declared, so it is used through a raw pointer.
#[repr(C)]
struct Output {
    struct_size: usize,
    append: unsafe extern "C" fn(*mut Output, *const u8, usize),
}

fn append(out: *mut Output, bytes: &[u8]) {
    // SAFETY: `out` is an argument of the current call.
    unsafe { ((*out).append)(out, bytes.as_ptr(), bytes.len()) }
}

#[repr(C)]
pub struct ObjectFunctions {
    struct_size: usize,
    create: extern "C" fn(*const c_void) -> Box<Score>,
    destroy: extern "C" fn(Box<Score>),
    clone: extern "C" fn(&Score) -> Box<Score>,
    apply: extern "C" fn(&mut Score, Bytes, *mut Output),
    reads_only: extern "C" fn(&Score, Bytes) -> i32,
    snapshot: extern "C" fn(&Score, *mut Output),
    restore: extern "C" fn(&mut Score, Bytes) -> i32,
    parse_method: extern "C" fn(&Score, Bytes, *mut Output) -> i32,
    describe: extern "C" fn(&Score, Bytes, *mut Output),
    examples: extern "C" fn(&Score, *mut Output),
    describe_snapshot: Option<extern "C" fn(&Score, Bytes, *mut Output)>,
    partition: Option<extern "C" fn(&Score, Bytes, *mut Output) -> i32>,
}

// The method `offer` is its number in 8 bytes. Every other method only reads.
struct Score(u64);

fn number(bytes: &Bytes) -> Option<u64> {
    Some(u64::from_le_bytes(bytes.get().try_into().ok()?))
}

extern "C" fn create(_config: *const c_void) -> Box<Score> {
    Box::new(Score(0))
}

extern "C" fn destroy(_score: Box<Score>) {}

extern "C" fn clone(score: &Score) -> Box<Score> {
    Box::new(Score(score.0))
}

extern "C" fn apply(score: &mut Score, method: Bytes, result: *mut Output) {
    score.0 = score.0.max(number(&method).unwrap_or(0));
    snapshot(score, result);
}

extern "C" fn reads_only(_: &Score, method: Bytes) -> i32 {
    number(&method).is_none().into()
}

extern "C" fn snapshot(score: &Score, out: *mut Output) {
    append(out, &score.0.to_le_bytes());
}

extern "C" fn restore(score: &mut Score, bytes: Bytes) -> i32 {
    number(&bytes).map(|n| score.0 = n).is_some().into()
}

extern "C" fn parse_method(_: &Score, text: Bytes, method: *mut Output) -> i32 {
    let text = String::from_utf8_lossy(text.get());
    match text.strip_prefix("offer ").map(str::parse::<u64>) {
        Some(Ok(n)) => append(method, &n.to_le_bytes()),
        None if text == "get" => append(method, b"g"),
        _ => return 0,
    }
    1
}

extern "C" fn describe(_: &Score, result: Bytes, text: *mut Output) {
    let words = number(&result).map_or("(not understood)".into(), |n| n.to_string());
    append(text, words.as_bytes());
}

extern "C" fn examples(_: &Score, text: *mut Output) {
    append(text, b"offer {n}\nget\n");
}

#[no_mangle]
pub static parley_c_object: ObjectFunctions = ObjectFunctions {
    struct_size: std::mem::size_of::<ObjectFunctions>(),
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
};
