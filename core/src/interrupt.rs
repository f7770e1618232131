//! Ctrl-C and TERM for commands that clean up before they end. A signal is remembered: one that comes between two waits is not lost.
//! A second Ctrl-C ends the process at once. A second TERM does not, because `timeout` sends it twice.
//!
//! Commands that run another program under a lock pass signals on instead: `lock::signals`.

use signal_hook::consts::{SIGINT, SIGTERM};
use signal_hook::flag;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Once};
use tokio::signal::unix::{SignalKind, signal};

static IS_REQUESTED: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// From now on the first Ctrl-C does not end this process. If no handler can be installed, it still does.
pub fn catch_ctrl_c() {
    static CAUGHT: Once = Once::new();
    CAUGHT.call_once(|| {
        // In this order: the first action must not see what the second one sets for the same signal.
        let _ = flag::register_conditional_default(SIGINT, Arc::clone(&IS_REQUESTED));
        let _ = flag::register(SIGINT, Arc::clone(&IS_REQUESTED));
    });
}

/// Like [`catch_ctrl_c`], and TERM too.
pub fn catch_ctrl_c_and_term() {
    static CAUGHT: Once = Once::new();
    catch_ctrl_c();
    CAUGHT.call_once(|| {
        let _ = flag::register(SIGTERM, Arc::clone(&IS_REQUESTED));
    });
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
