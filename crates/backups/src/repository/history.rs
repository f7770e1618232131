//! A history: the changes of a cluster without a break, in numbered segments. Two writers meet at the same number, and only one can
//! create it. A month has more than a million segments, so a reader lists only those that it needs, and reads few headers.

use super::coverage::{Moment, SegmentIndex};
use super::segment::{
    MAX_HEADER_BYTES, SegmentHeader, name_segment, name_segment_file, parse_header, parse_segment_number,
};
use super::{ObjectEntry, Repository, StoreError, map_in_parallel};
use crate::failure::Failure;
use crate::snapshot::CHANGES_DIR;
use crate::stored::NewerFormat;
use jiff::Timestamp;
use std::io;
use std::ops::{ControlFlow, RangeInclusive};

/// Names in one answer of a store.
const PAGE: u64 = 1000;

/// A run of format 1 is read whole up to this length: a copy of a repository does not have the times of its objects.
const SHORT_RUN: u64 = 64;

/// The name comes from a manifest, which is not trusted.
fn is_history_name(name: &str) -> bool {
    !name.is_empty()
        && !name.starts_with('.')
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
}

/// The part of a history that a reader needs.
#[derive(Debug, Clone, Copy)]
pub(super) enum Window {
    Whole,
    /// From a position to a moment.
    Between(i64, Moment),
}

impl Window {
    pub(super) const END: Window = Window::Between(i64::MAX, Moment::Newest);
}

pub(super) struct History<'a> {
    repository: &'a Repository,
    pub(super) index: SegmentIndex,
    /// The lengths of all segments that were listed, each list from a number on.
    sizes: Vec<(u64, Vec<u32>)>,
    /// Segments that were written long after the one before them.
    pauses: Vec<u64>,
    /// Whether a newer quorate has written to it.
    pub(super) is_newer: bool,
}

/// Where a listing goes on after a page.
enum NextPage {
    Following,
    /// All before this segment is too old.
    From(u64),
    None,
}

impl Repository {
    pub(super) fn list_histories(&self) -> Result<Vec<String>, StoreError> {
        Ok(self.objects.list(CHANGES_DIR)?.dirs)
    }

    pub(super) fn open_history(&self, name: &str, window: Window) -> Result<History<'_>, Failure> {
        let index = SegmentIndex { name: name.to_owned(), ..SegmentIndex::default() };
        let mut history =
            History { repository: self, index, sizes: Vec::new(), pauses: Vec::new(), is_newer: false };
        if is_history_name(name) {
            history.list_segments(window)?;
            history.read_needed_headers()?;
            history.find_pauses(window)?;
        }
        if let Window::Between(position, _) = window {
            history.find_first(|header| header.last > position)?;
        }
        Ok(history)
    }

    /// The inner error is one of this segment alone.
    fn read_header(&self, history: &str, number: u64) -> Result<io::Result<SegmentHeader>, Failure> {
        let name = name_segment(history, number);
        match self.read_object(&name, MAX_HEADER_BYTES) {
            Ok(bytes) => Ok(parse_header(&bytes)),
            Err(error) if error.is_of_one_object() => Ok(Err(io::Error::other(error.failure.to_string()))),
            Err(error) => Err(error.into()),
        }
    }
}

impl History<'_> {
    fn list_segments(&mut self, window: Window) -> Result<(), Failure> {
        let (repository, dir) = (self.repository, format!("{CHANGES_DIR}/{}", self.index.name));
        let mut after = String::new();
        loop {
            let (mut count, mut pages_beyond, mut next) = (0, 0, Ok(NextPage::None));
            repository.objects.visit_files(&dir, &after, &mut |file| {
                let Some(number) = parse_segment_number(&file.name) else { return ControlFlow::Continue(()) };
                self.add_segment(number, &file);
                count += 1;
                if count % PAGE == 0 {
                    match self.choose_next_page(number, window, &mut pages_beyond) {
                        Ok(NextPage::Following) => {}
                        other => {
                            next = other;
                            return ControlFlow::Break(());
                        }
                    }
                }
                ControlFlow::Continue(())
            })?;
            let (NextPage::From(number), Window::Between(position, _)) = (next?, window) else {
                return Ok(());
            };
            let name = std::mem::take(&mut self.index.name);
            self.index = SegmentIndex { name, listed_from: Some(position), ..SegmentIndex::default() };
            (self.sizes, self.pauses) = (Vec::new(), Vec::new());
            after = name_segment_file(number - 1);
        }
    }

    fn add_segment(&mut self, number: u64, file: &ObjectEntry) {
        let bytes = u32::try_from(file.bytes).unwrap_or(u32::MAX);
        match self.sizes.last_mut() {
            Some((first, sizes)) if *first + sizes.len() as u64 == number => sizes.push(bytes),
            _ => self.sizes.push((number, vec![bytes])),
        }
        let index = &mut self.index;
        let is_pause =
            |(before, now): (Timestamp, Timestamp)| now.duration_since(before) > SegmentIndex::LONGEST_PAUSE;
        if index.written_at.zip(file.written_at).is_some_and(is_pause) {
            self.pauses.push(number);
        }
        index.written_at = index.written_at.max(file.written_at);
        match index.runs.last_mut() {
            _ if bytes == 0 => {
                index
                    .unreadable
                    .push((number..=number, format!("{} is empty", name_segment(&index.name, number))));
            }
            Some(run) if run.end() + 1 == number => *run = *run.start()..=number,
            _ => index.runs.push(number..=number),
        }
    }

    /// One page is listed beyond the moment, for a hash to compare with.
    fn choose_next_page(
        &self,
        last: u64,
        window: Window,
        pages_beyond: &mut u32,
    ) -> Result<NextPage, Failure> {
        let Window::Between(position, moment) = window else { return Ok(NextPage::Following) };
        let Ok(header) = self.repository.read_header(&self.index.name, last)? else {
            return Ok(NextPage::Following);
        };
        if header.last <= position {
            let is_older =
                |header: io::Result<SegmentHeader>| header.is_ok_and(|header| header.last <= position);
            let steps = self.count_steps(PAGE / 8, |step| Some(last + step), is_older)?;
            return Ok(NextPage::From(last + steps));
        }
        *pages_beyond += u32::from(match moment {
            Moment::Newest => false,
            Moment::Time(time) => header.until > time,
            Moment::Position(position, _) => header.last > position,
        });
        Ok(if *pages_beyond > 1 { NextPage::None } else { NextPage::Following })
    }

    /// How many steps away the headers are still wanted, to within `precision`, by doubling and then halving. A segment that is
    /// missing on the way makes the result smaller.
    fn count_steps(
        &self,
        precision: u64,
        find_number: impl Fn(u64) -> Option<u64>,
        is_wanted: impl Fn(io::Result<SegmentHeader>) -> bool,
    ) -> Result<u64, Failure> {
        /// An upper bound on the segments in a history: their names have twelve digits.
        const MOST_STEPS: u64 = 1 << 40;
        let (mut steps, mut stride, mut is_growing) = (0, precision, true);
        while (precision..MOST_STEPS).contains(&stride) {
            let is_further = match find_number(steps + stride) {
                Some(number) => is_wanted(self.repository.read_header(&self.index.name, number)?),
                None => false,
            };
            steps += if is_further { stride } else { 0 };
            is_growing &= is_further;
            stride = if is_growing { stride * 2 } else { stride / 2 };
        }
        Ok(steps)
    }

    /// Returns whether all could be read. A segment that cannot be read leaves its run, with its neighbours of the same kind: a
    /// lifecycle rule archives them by the thousand.
    fn read_headers(&mut self, numbers: &[u64]) -> Result<bool, Failure> {
        let (repository, name) = (self.repository, self.index.name.clone());
        let mut is_read = true;
        for (&number, header) in
            numbers.iter().zip(map_in_parallel(numbers, |number| repository.read_header(&name, *number)))
        {
            let Some(run) = self.index.runs.iter().find(|run| run.contains(&number)).cloned() else {
                continue;
            };
            match header? {
                Ok(header) => drop(self.index.headers.insert(number, header)),
                Err(error) => {
                    is_read = false;
                    self.is_newer |= NewerFormat::find_in(&error).is_some();
                    let count = |find: &dyn Fn(u64) -> Option<u64>| {
                        self.count_steps(
                            1,
                            |step| find(step).filter(|number| run.contains(number)),
                            |header| header.is_err(),
                        )
                    };
                    let first = number - count(&|step| number.checked_sub(step))?;
                    let last = number + count(&|step| number.checked_add(step))?;
                    let why = format!("{} cannot be read: {error}", name_segment(&name, first));
                    self.index.mark_unreadable(first..=last, why);
                }
            }
        }
        Ok(is_read)
    }

    pub(super) fn read_needed_headers(&mut self) -> Result<(), Failure> {
        loop {
            let unread = self.index.list_unread_headers();
            if unread.is_empty() {
                return Ok(());
            }
            self.read_headers(&unread)?;
        }
    }

    /// In format 1, only two neighbouring headers show that a shipper was away.
    fn find_pauses(&mut self, window: Window) -> Result<(), Failure> {
        let mut numbers = Vec::new();
        for run in &self.index.runs {
            if self.index.headers.get(run.start()).is_some_and(|header| header.stretch.is_none()) {
                match window {
                    Window::Whole if run.end() - run.start() < SHORT_RUN => numbers.extend(run.clone()),
                    Window::Whole => {
                        let pauses = self
                            .pauses
                            .iter()
                            .filter(|number| (run.start() + 1..=*run.end()).contains(number));
                        numbers.extend(pauses.flat_map(|number| [number - 1, *number]));
                    }
                    Window::Between(..) => numbers.push(*run.start()),
                }
            }
        }
        match window {
            _ if numbers.is_empty() => {}
            Window::Whole => drop(self.read_headers(&numbers)?),
            Window::Between(_, Moment::Time(time)) => drop(self.find_first(|header| header.until >= time)?),
            Window::Between(..) => {}
        }
        self.read_needed_headers()
    }

    /// The first readable segment for which `is_after` holds, which must hold for all later ones too.
    pub(super) fn find_first(
        &mut self,
        is_after: impl Fn(&SegmentHeader) -> bool,
    ) -> Result<Option<u64>, Failure> {
        'search: loop {
            self.read_needed_headers()?;
            let holds = |index: &SegmentIndex, number| index.headers.get(&number).is_some_and(&is_after);
            let Some(run) = self.index.runs.iter().find(|run| holds(&self.index, *run.end())) else {
                return Ok(None);
            };
            let (mut low, mut high) = run.clone().into_inner();
            if holds(&self.index, low) {
                return Ok(Some(low));
            }
            while low < high {
                let middle = low.midpoint(high);
                if !self.index.headers.contains_key(&middle) && !self.read_headers(&[middle])? {
                    continue 'search;
                }
                (low, high) = if holds(&self.index, middle) { (low, middle) } else { (middle + 1, high) };
            }
            return Ok(Some(low));
        }
    }

    /// The ranges of segment numbers, including segments that cannot be read.
    pub(super) fn list_numbers(&self) -> Vec<RangeInclusive<u64>> {
        self.sizes.iter().map(|(first, sizes)| *first..=first + sizes.len() as u64 - 1).collect()
    }

    /// Number and bytes of the segments for which `is_counted` holds.
    pub(super) fn measure(&self, is_counted: impl Fn(u64) -> bool) -> (usize, u64) {
        let all = self.sizes.iter().flat_map(|(first, sizes)| (*first..).zip(sizes));
        all.filter(|(number, _)| is_counted(*number))
            .fold((0, 0), |(count, bytes), (_, size)| (count + 1, bytes + u64::from(*size)))
    }

    /// The number and the header of the last segment; `None` if there is none, or it cannot be read.
    pub(super) fn find_last(&self) -> Option<(u64, &SegmentHeader)> {
        let number = *self.list_numbers().last()?.end();
        Some((number, self.index.headers.get(&number)?))
    }
}
