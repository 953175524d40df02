// SPDX-License-Identifier: MIT
//! Waits for one second in several ways. A line for each: "ended", or "early" by its own clock.
use std::sync::{mpsc, Condvar, Mutex};
use std::thread;
use std::time::{Duration, Instant};

const LONG: Duration = Duration::from_secs(1);

fn main() {
    let ways: Vec<fn()> = vec![
        || thread::sleep(LONG),
        || {
            let (_sender, receiver) = mpsc::channel::<u8>();
            let _ = receiver.recv_timeout(LONG);
        },
        || {
            let mutex = Mutex::new(());
            let guard = mutex.lock().unwrap();
            let _ = Condvar::new().wait_timeout_while(guard, LONG, |_| true);
        },
        || {
            let start = Instant::now();
            while start.elapsed() < LONG {
                thread::park_timeout(LONG - start.elapsed());
            }
        },
    ];
    let all: Vec<_> = ways
        .into_iter()
        .map(|wait| {
            thread::spawn(move || {
                let start = Instant::now();
                wait();
                println!("{}", if start.elapsed() < LONG { "early" } else { "ended" });
            })
        })
        .collect();
    for thread in all {
        thread.join().unwrap();
    }
}
