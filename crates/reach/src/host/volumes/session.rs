//! Requests to one helper, one after the other. `helper.c` is the other side. What it answers is not trusted.

use super::HelperStream;
use crate::error::{ErrorChain, bail, format_err};
use std::fs::File;
use std::io::{self, Read};
use std::os::unix::fs::FileExt;

const PIECE_BYTES: usize = 1 << 18;

const DONE: i64 = 0;
const BYTES: i64 = 1;
const ZEROS: i64 = 2;

/// The calls are in the same order as in `helper.c`.
#[derive(Debug, Clone, Copy)]
pub(super) enum Call {
    User,
    Stat,
    Space,
    Resolve,
    List,
    /// Takes the offset and the maximum length.
    Read,
    Hash,
    Locked,
    /// Takes the mode and the length of the input.
    Create,
    /// Takes the offset and the length of the input.
    Patch,
    Copy,
    Rename,
    Link,
    MakeDir,
    RemoveDir,
    ChangeOwner,
    ChangeMode,
    Sync,
    Start,
    /// Takes a signal, or 0.
    End,
    /// Takes the port.
    Ask,
    Unlink,
}

pub(super) struct Request<'a> {
    pub(super) call: Call,
    pub(super) numbers: [u64; 2],
    pub(super) words: Vec<&'a [u8]>,
    /// The input has as many bytes as the second number says.
    pub(super) input: Option<&'a mut (dyn Read + Send)>,
    pub(super) sink: Sink<'a>,
}

#[derive(Clone, Copy)]
pub(super) enum Sink<'a> {
    /// Keeps at most this number of bytes.
    Memory(u64),
    File(&'a File),
}

#[derive(Default)]
pub(super) struct Reply {
    pub(super) value: u64,
    pub(super) bytes: Vec<u8>,
}

pub(super) struct Session {
    stream: Box<dyn HelperStream>,
    unread: Vec<u8>,
}

impl Session {
    /// Returns when the helper has answered.
    pub(super) async fn begin(stream: Box<dyn HelperStream>) -> Result<Session, ErrorChain> {
        let mut session = Session { stream, unread: Vec::new() };
        match session.receive_head().await? {
            (DONE, 0) => Ok(session),
            _ => Err(format_err!("something else than the helper answers")),
        }
    }

    pub(super) fn is_outdated(&self) -> bool {
        self.stream.is_outdated()
    }

    /// The inner error is that of the system call. After an outer one, the session is of no use.
    pub(super) async fn exchange(&mut self, request: Request<'_>) -> Result<io::Result<Reply>, ErrorChain> {
        let text: Vec<u8> = request.words.iter().flat_map(|word| word.iter().copied().chain([0])).collect();
        let [first, second] = request.numbers;
        let head = [request.call as u64, first, second, text.len() as u64].map(u64::to_le_bytes);
        self.stream.send(&[head.as_flattened(), &text].concat()).await?;
        if let Some(input) = request.input {
            self.send_input(input, second).await?;
        }
        let mut reply = Reply::default();
        let mut length = 0;
        loop {
            let (kind, value) = self.receive_head().await?;
            let piece = match kind {
                DONE => {
                    reply.value = value;
                    break;
                }
                ..DONE => return Ok(Err(crate::os::decode_linux_error(kind.unsigned_abs() as i32))),
                _ if value > PIECE_BYTES as u64 => bail!("the helper sends too much"),
                BYTES => self.receive(value as usize).await?,
                ZEROS => Vec::new(),
                _ => bail!("the helper's answer has no meaning"),
            };
            match request.sink {
                Sink::Memory(limit) if length + value > limit => {
                    bail!("the helper sends too much");
                }
                Sink::Memory(_) => {
                    reply.bytes.extend(piece);
                    reply.bytes.resize((length + value) as usize, 0);
                }
                Sink::File(file) => file.write_all_at(&piece, length)?,
            }
            length += value;
        }
        if let Sink::File(file) = request.sink {
            file.set_len(length)?;
        }
        Ok(Ok(reply))
    }

    async fn send_input(&mut self, input: &mut (dyn Read + Send), mut length: u64) -> Result<(), ErrorChain> {
        let mut buffer = vec![0; PIECE_BYTES];
        while length > 0 {
            let piece = &mut buffer[..length.min(PIECE_BYTES as u64) as usize];
            input.read_exact(piece)?;
            self.stream.send(piece).await?;
            length -= piece.len() as u64;
        }
        Ok(())
    }

    async fn receive_head(&mut self) -> Result<(i64, u64), ErrorChain> {
        let head = self.receive(16).await?;
        Ok((read_number(&head, 0, 8) as i64, read_number(&head, 8, 8)))
    }

    async fn receive(&mut self, length: usize) -> Result<Vec<u8>, ErrorChain> {
        while self.unread.len() < length {
            self.unread.extend_from_slice(&self.stream.receive().await?);
        }
        let rest = self.unread.split_off(length);
        Ok(std::mem::replace(&mut self.unread, rest))
    }
}

/// Little-endian, as on both architectures of the helper; 0 beyond the end.
pub(super) fn read_number(bytes: &[u8], at: usize, width: usize) -> u64 {
    let field = bytes.get(at..at + width).unwrap_or_default();
    field.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}
