//! Generated lives of a cluster with its repository, on real servers. For any moment, a rebuild has exactly the writes that the cluster
//! had acknowledged, or quorate says that it does not. A moment is exact if a shipper ran undisturbed and the rules of `prune` keep it.
//!
//! The seed chooses the store, the size of the cluster, and the events. `QUORATE_SEED=N` gives other lives, and
//! `QUORATE_LIVES_PROGRAM` names another program to test.

mod events;
mod life;
mod oracle;
mod questions;
mod store;

use crate::common::variable;
use events::Event;
use life::Life;

const LIVES: u64 = 10;
const EVENTS_IN_A_LIFE: usize = 7;

/// SplitMix64.
struct Random(u64);

impl Random {
    fn draw(&mut self, below: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        ((mixed ^ (mixed >> 31)) % below as u64) as usize
    }

    fn toss(&mut self) -> bool {
        self.draw(2) == 0
    }

    fn choose<T: Clone>(&mut self, among: &[T]) -> Option<T> {
        (!among.is_empty()).then(|| among[self.draw(among.len())].clone())
    }
}

/// Each event has a generator of its own: the timing of one does not change the choices of the next.
fn draw_events(seed: u64) -> Vec<(Event, Random)> {
    let mut random = Random(seed);
    let mut left = Event::ALL.to_vec();
    // Some are dealt in turn, so that any ten lives in a row have each event three times.
    let dealt = (3 * left.len()).div_ceil(LIVES as usize);
    let turn = seed as usize * dealt % left.len();
    left.rotate_left(turn);
    let mut chosen: Vec<Event> = left.drain(..dealt).collect();
    chosen.extend((dealt..EVENTS_IN_A_LIFE).map(|_| left.remove(random.draw(left.len()))));
    let draw = |_| (chosen.remove(random.draw(chosen.len())), Random(random.draw(usize::MAX) as u64));
    (0..EVENTS_IN_A_LIFE).map(draw).collect()
}

fn live(backend: &'static str, version: &str, number: u64) {
    let round: u64 = variable("QUORATE_SEED").map_or(1, |seed| seed.parse().expect("a number"));
    let seed = round * 100 + number;
    let events = draw_events(seed);
    // One address of a dead ZooKeeper is no member list: another machine refuses to recover from it.
    let needs_three = backend == "zookeeper" && events.iter().any(|(event, _)| *event == Event::Recovery);
    let mut life = Life::begin(backend, version, seed, if needs_three || seed % 5 == 4 { 3 } else { 1 });
    for (event, random) in events {
        life.random = random;
        life.ship_undisturbed();
        life.undergo(event);
        life.ask_some();
    }
    life.ship_undisturbed();
    life.ask_all();
    life.end();
}

mod matrix {
    use super::{LIVES, live};

    fn etcd(number: u64) {
        live("etcd", crate::versions::etcd(), number);
    }

    fn zookeeper(number: u64) {
        live("zookeeper", crate::versions::zookeeper(), LIVES + number);
    }

    cases!(etcd {
        life_0(0), life_1(1), life_2(2), life_3(3), life_4(4), life_5(5), life_6(6), life_7(7), life_8(8), life_9(9),
    });

    cases!(zookeeper {
        life_0(0), life_1(1), life_2(2), life_3(3), life_4(4), life_5(5), life_6(6), life_7(7), life_8(8), life_9(9),
    });
}

#[test]
fn the_lives_of_each_system_have_each_event_three_times() {
    for first in [100, 100 + LIVES] {
        let drawn: Vec<_> = (first..first + LIVES).flat_map(draw_events).collect();
        for event in Event::ALL {
            assert!(drawn.iter().filter(|(other, _)| *other == event).count() >= 3, "{event:?} from {first}");
        }
    }
}
