//! Ctrl-C and TERM for commands that clean up before they end. A signal is remembered: one that comes between two waits is not lost.
//! A second Ctrl-C ends the process at once. A second TERM does not, because `timeout` sends it twice.
//!
//! Commands that run another program under a lock pass signals on instead: `lock::signals`.

use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::{flag, low_level};
use std::io::{self, Read};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Mutex, Once, PoisonError};
use tokio::signal::unix::{SignalKind, signal};

static IS_REQUESTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
static CATCHES_CTRL_C: Once = Once::new();
static CATCHES_TERM: Once = Once::new();
static HAS_STOPPED_CATCHING: AtomicBool = AtomicBool::new(false);
static SCRATCH_DIRS: Mutex<Vec<PathBuf>> = Mutex::new(Vec::new());

/// From now on the first Ctrl-C does not end this process. If no handler can be installed, it still does.
pub fn catch_ctrl_c() {
    CATCHES_CTRL_C.call_once(|| {
        // In this order: the first action must not see what the second one sets for the same signal.
        let _ = flag::register_conditional_default(SIGINT, Arc::clone(&IS_REQUESTED));
        let _ = flag::register(SIGINT, Arc::clone(&IS_REQUESTED));
    });
}

/// Like [`catch_ctrl_c`], and TERM too.
pub fn catch_ctrl_c_and_term() {
    catch_ctrl_c();
    CATCHES_TERM.call_once(|| {
        let _ = flag::register(SIGTERM, Arc::clone(&IS_REQUESTED));
    });
}

/// For blocking work after a wait for signals: while a [`RemovalOnSignal`] lives, the next one ends the process again.
pub fn stop_catching() {
    HAS_STOPPED_CATCHING.store(true, Ordering::SeqCst);
}

/// Whether a signal was caught at any time so far.
pub fn is_requested() -> bool {
    IS_REQUESTED.load(Ordering::SeqCst)
}

/// Returns after Ctrl-C, also after an earlier one.
pub async fn wait_for_ctrl_c() {
    catch_ctrl_c();
    wait_for_signal(SignalKind::interrupt()).await;
}

/// Returns after Ctrl-C or TERM, also after an earlier one.
pub async fn wait_for_ctrl_c_or_term() {
    catch_ctrl_c_and_term();
    tokio::select! {
        () = wait_for_signal(SignalKind::interrupt()) => {}
        () = wait_for_signal(SignalKind::terminate()) => {}
    }
}

async fn wait_for_signal(kind: SignalKind) {
    // A stream sees only later signals, so it is opened before the flag is read.
    let stream = signal(kind);
    if is_requested() {
        return;
    }
    match stream {
        Ok(mut stream) => stream.recv().await.unwrap_or_default(),
        Err(_) => std::future::pending().await,
    }
}

/// While this lives, a Ctrl-C or TERM that the command does not catch removes a directory or a file before it ends the process.
#[derive(Debug)]
pub struct RemovalOnSignal(PathBuf);

impl RemovalOnSignal {
    pub fn register(dir: &Path) -> RemovalOnSignal {
        static WATCHED: Once = Once::new();
        WATCHED.call_once(|| {
            // Without a handler the directory stays, as after kill -9.
            let _ = watch_signal(SIGINT, &CATCHES_CTRL_C);
            let _ = watch_signal(SIGTERM, &CATCHES_TERM);
        });
        SCRATCH_DIRS.lock().unwrap_or_else(PoisonError::into_inner).push(dir.to_owned());
        RemovalOnSignal(dir.to_owned())
    }
}

impl Drop for RemovalOnSignal {
    fn drop(&mut self) {
        SCRATCH_DIRS.lock().unwrap_or_else(PoisonError::into_inner).retain(|dir| *dir != self.0);
    }
}

fn watch_signal(signal: i32, caught: &'static Once) -> io::Result<()> {
    /// Another thread may still create files in a directory.
    const MAX_ATTEMPTS: usize = 8;
    let (mut wakes, handler) = UnixStream::pair()?;
    std::thread::Builder::new().spawn(move || {
        while wakes.read_exact(&mut [0]).is_ok() {
            if caught.is_completed() && !HAS_STOPPED_CATCHING.load(Ordering::SeqCst) {
                continue;
            }
            // Held to the end: the command must not go on and report the missing files.
            let dirs = SCRATCH_DIRS.lock().unwrap_or_else(PoisonError::into_inner);
            for dir in dirs.iter() {
                let _ = (0..MAX_ATTEMPTS)
                    .find(|_| std::fs::remove_dir_all(dir).or_else(|_| std::fs::remove_file(dir)).is_ok());
            }
            let _ = low_level::emulate_default_handler(signal);
        }
    })?;
    low_level::pipe::register(signal, handler).map(drop)
}
