// SPDX-License-Identifier: Apache-2.0
//! The declarations of parley_c_plugin.h, ABI 3, which documents every member. `S` is the type of
//! the plugin's state. Parley's own structs are used through raw pointers, because Parley reads
//! beyond them and changes them during a call.
#![allow(dead_code)]
use std::ffi::{c_char, c_int, CStr, CString};

/// Exports the manifest. Parley reads it from the file, so it must be an array and not a reference.
#[macro_export]
macro_rules! manifest {
    ($text:expr) => {
        #[no_mangle]
        #[allow(non_upper_case_globals)]
        pub static parley_c_manifest: [u8; $text.len()] = {
            let mut array = [0; $text.len()];
            let mut i = 0;
            while i < array.len() {
                array[i] = $text.as_bytes()[i];
                i += 1;
            }
            array
        };
    };
}

/// Calls a function of one of Parley's structs: `call!(log.term(5))` is `log->term(log, 5)` in C.
/// It needs an `unsafe` block, and the pointer must be an argument of the current call.
#[macro_export]
macro_rules! call {
    ($object:ident . $function:ident ( $($argument:expr),* )) => {
        ((*$object).$function)($object $(, $argument)*)
    };
}

pub const KEYS_NONE: u32 = 0;
pub const KEYS_PAIR_SECRET: u32 = 1;
pub const KEYS_KEY_PAIR: u32 = 2;
pub const SEALS_PER_VERIFIER: u32 = 1;
pub const CHECK_IS_COSTLY: u32 = 2;
pub const NO_TARGET: u32 = u32::MAX;
pub const NOBODY: u32 = u32::MAX;

/// `parley_c_bytes`
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Bytes {
    pub data: *const u8,
    pub size: usize,
}

impl Bytes {
    pub fn of(bytes: &[u8]) -> Bytes {
        Bytes { data: bytes.as_ptr(), size: bytes.len() }
    }
    /// The bytes must still be valid, as the header describes.
    pub unsafe fn get<'a>(self) -> &'a [u8] {
        std::slice::from_raw_parts(self.data, self.size)
    }
}

/// `parley_c_principals`
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Principals {
    pub ids: *const u32,
    pub count: usize,
}

impl Principals {
    /// The list must still be valid, as the header describes.
    pub unsafe fn get<'a>(self) -> &'a [u32] {
        std::slice::from_raw_parts(self.ids, self.count)
    }
}

/// `parley_c_output`
#[repr(C)]
pub struct Output {
    pub struct_size: usize,
    pub append: unsafe extern "C" fn(*mut Output, *const u8, usize),
    pub append_principals: unsafe extern "C" fn(*mut Output, Principals),
}

/// `out` must belong to the current call.
pub unsafe fn append(out: *mut Output, bytes: &[u8]) {
    call!(out.append(bytes.as_ptr(), bytes.len()))
}

/// `parley_c_note`
#[repr(C)]
pub struct RawNote {
    pub struct_size: usize,
    pub count: unsafe extern "C" fn(*const RawNote, u64),
    pub log: unsafe extern "C" fn(*const RawNote, *const c_char),
}

#[derive(Clone, Copy)]
pub struct Note(*const RawNote);

impl Note {
    /// `config` must be an argument of the current call.
    pub unsafe fn new(config: *const Config, name: &CStr) -> Note {
        Note(call!(config.note(name.as_ptr())))
    }
    pub fn count(self, amount: u64) {
        // SAFETY: a note is valid for ever, on any thread.
        unsafe { ((*self.0).count)(self.0, amount) }
    }
    pub fn log(self, text: &str) {
        let line = CString::new(text.replace('\0', " ")).unwrap_or_default();
        // SAFETY: as in `count`.
        unsafe { ((*self.0).log)(self.0, line.as_ptr()) }
    }
}

/// `parley_c_config`
#[repr(C)]
pub struct Config {
    pub struct_size: usize,
    pub integer: unsafe extern "C" fn(*const Config, *const c_char) -> i64,
    pub text: unsafe extern "C" fn(*const Config, *const c_char) -> Bytes,
    pub group: unsafe extern "C" fn(*const Config, *const c_char) -> Principals,
    pub note: unsafe extern "C" fn(*const Config, *const c_char) -> *const RawNote,
}

/// `parley_c_keys`
#[repr(C)]
pub struct Keys {
    pub struct_size: usize,
    pub pair_secret: unsafe extern "C" fn(*const Keys, u32) -> Bytes,
    pub private_key: unsafe extern "C" fn(*const Keys) -> Bytes,
    pub public_key: unsafe extern "C" fn(*const Keys, u32) -> Bytes,
}

/// `parley_c_authenticator_functions`
#[repr(C)]
pub struct Authenticator<S> {
    pub struct_size: usize,
    pub key_material: u32,
    pub flags: u32,
    pub create: unsafe extern "C" fn(u32, *const Keys, *const Config) -> Box<S>,
    pub destroy: extern "C" fn(Box<S>),
    pub seal: unsafe extern "C" fn(&S, Bytes, Principals, *mut Output),
    pub check: unsafe extern "C" fn(&S, u32, Bytes, Bytes) -> c_int,
    pub make_key_pair: Option<unsafe extern "C" fn(Bytes, *mut Output, *mut Output)>,
}

/// `parley_c_relayed`
#[repr(C)]
pub struct Relayed {
    pub struct_size: usize,
    pub issuer: u32,
    pub target: u32,
    pub serial: u64,
    pub verifiers: Principals,
}

/// `parley_c_disseminator_functions`
#[repr(C)]
pub struct Disseminator<S> {
    pub struct_size: usize,
    pub create: unsafe extern "C" fn(u32, *const Config) -> Box<S>,
    pub destroy: extern "C" fn(Box<S>),
    pub clone: extern "C" fn(&S) -> Box<S>,
    pub targets: unsafe extern "C" fn(&mut S, Principals, *mut u8),
    pub encode: unsafe extern "C" fn(&S, *mut Output),
    pub on_answer: Option<unsafe extern "C" fn(&mut S, u32)>,
    pub on_escalation: Option<unsafe extern "C" fn(&mut S, Principals)>,
    pub next_hops: Option<unsafe extern "C" fn(&S, &Relayed, u32, Principals, *mut u8)>,
}

/// `parley_c_seat`
#[repr(C)]
pub struct Seat {
    pub struct_size: usize,
    pub token: *mut Output,
    pub self_: u32,
    pub members: u32,
    pub round: u64,
    pub announce: unsafe extern "C" fn(*mut Seat) -> Bytes,
    pub learn: unsafe extern "C" fn(*mut Seat, u64, Bytes),
    pub contribute: unsafe extern "C" fn(*mut Seat) -> Bytes,
    pub fold: unsafe extern "C" fn(*mut Seat, Bytes, Bytes) -> Bytes,
    pub finish: unsafe extern "C" fn(*mut Seat, u64, u64, Bytes),
    pub send: unsafe extern "C" fn(*mut Seat, u32),
}

/// `parley_c_topology_functions`
#[repr(C)]
pub struct Topology<S> {
    pub struct_size: usize,
    pub create: unsafe extern "C" fn(*const Config) -> Box<S>,
    pub destroy: extern "C" fn(Box<S>),
    pub clone: extern "C" fn(&S) -> Box<S>,
    pub encode: unsafe extern "C" fn(&S, *mut Output),
    pub tick: unsafe extern "C" fn(&mut S, *mut Seat),
    pub on_token: unsafe extern "C" fn(&mut S, *mut Seat, u32, Bytes),
    pub on_change: Option<unsafe extern "C" fn(&mut S, *mut Seat, c_int)>,
    pub parent: Option<unsafe extern "C" fn(*const Config, u32, u32) -> u32>,
}

/// `parley_c_log`
#[repr(C)]
pub struct Log {
    pub struct_size: usize,
    pub message: *mut Output,
    pub self_: unsafe extern "C" fn(*mut Log) -> u32,
    pub members: unsafe extern "C" fn(*mut Log) -> Principals,
    pub followers: unsafe extern "C" fn(*mut Log) -> Principals,
    pub compacted: unsafe extern "C" fn(*mut Log) -> u64,
    pub committed: unsafe extern "C" fn(*mut Log) -> u64,
    pub last: unsafe extern "C" fn(*mut Log) -> u64,
    pub term: unsafe extern "C" fn(*mut Log, u64) -> u64,
    pub entry: unsafe extern "C" fn(*mut Log, u64) -> Bytes,
    pub saved: unsafe extern "C" fn(*mut Log) -> Bytes,
    pub append: unsafe extern "C" fn(*mut Log, u64, Bytes),
    pub truncate: unsafe extern "C" fn(*mut Log, u64),
    pub save: unsafe extern "C" fn(*mut Log, Bytes),
    pub send: unsafe extern "C" fn(*mut Log, u32),
    pub commit: unsafe extern "C" fn(*mut Log, u64),
    pub lead: unsafe extern "C" fn(*mut Log, u64),
    pub follow: unsafe extern "C" fn(*mut Log, u32),
    pub fetch_state: unsafe extern "C" fn(*mut Log, u64),
}

/// `parley_c_backend_functions`
#[repr(C)]
pub struct Backend<S> {
    pub struct_size: usize,
    pub create: unsafe extern "C" fn(*const Config) -> Box<S>,
    pub destroy: extern "C" fn(Box<S>),
    pub clone: extern "C" fn(&S) -> Box<S>,
    pub encode: unsafe extern "C" fn(&S, *mut Output),
    pub start: unsafe extern "C" fn(&mut S, *mut Log),
    pub campaign: unsafe extern "C" fn(&mut S, *mut Log),
    pub propose: unsafe extern "C" fn(&mut S, *mut Log),
    pub receive: unsafe extern "C" fn(&mut S, *mut Log, u32, Bytes),
    pub tick: unsafe extern "C" fn(&mut S, *mut Log),
}

/// `parley_c_object_functions`
#[repr(C)]
pub struct Object<S> {
    pub struct_size: usize,
    pub create: unsafe extern "C" fn(*const Config) -> Box<S>,
    pub destroy: extern "C" fn(Box<S>),
    pub clone: extern "C" fn(&S) -> Box<S>,
    pub apply: unsafe extern "C" fn(&mut S, Bytes, *mut Output),
    pub reads_only: unsafe extern "C" fn(&S, Bytes) -> c_int,
    pub snapshot: unsafe extern "C" fn(&S, *mut Output),
    pub restore: unsafe extern "C" fn(&mut S, Bytes) -> c_int,
    pub parse_method: unsafe extern "C" fn(&S, Bytes, *mut Output) -> c_int,
    pub describe: unsafe extern "C" fn(&S, Bytes, *mut Output),
    pub examples: unsafe extern "C" fn(&S, *mut Output),
    pub describe_snapshot: Option<unsafe extern "C" fn(&S, Bytes, *mut Output)>,
    pub partition: Option<unsafe extern "C" fn(&S, Bytes, *mut Output) -> c_int>,
    pub compatible_version: *const c_char,
    pub compatible_settings: *const c_char,
}

// SAFETY: the two pointers are null or point to constant text.
unsafe impl<S> Sync for Object<S> {}

/// The `destroy` of any table.
pub extern "C" fn destroy<S>(_state: Box<S>) {}

/// The `clone` of any table.
pub extern "C" fn clone<S: Clone>(state: &S) -> Box<S> {
    Box::new(state.clone())
}
