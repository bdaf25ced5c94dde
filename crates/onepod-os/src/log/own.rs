//! Sends onepod's own `tracing` events to the stream: those of its crates, from the level of `ONEPOD_LOG_LEVEL`. Spans and the events
//! of libraries are ignored.

use std::fmt::{self, Write as _};

use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};

use super::{Log, OWN_NAME, Severity};

#[doc(hidden)]
pub use crate::compat::install;

/// Installs the global subscriber, which passes each message through `annotate`. Further calls have no effect.
pub fn install_with(log: &Log, level: Severity, annotate: fn(&str) -> String) {
    let _ = tracing::subscriber::set_global_default(LogSubscriber {
        log: log.clone(),
        level,
        annotate,
    });
}

struct LogSubscriber {
    log: Log,
    level: Severity,
    annotate: fn(&str) -> String,
}

impl Subscriber for LogSubscriber {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        metadata.is_event() && severity(metadata) <= self.level && metadata.target().starts_with("onepod")
    }

    fn event(&self, event: &Event<'_>) {
        let mut text = Text(String::new());
        event.record(&mut text);
        let message = (self.annotate)(text.0.trim_end());
        self.log
            .line(OWN_NAME, severity(event.metadata()), message.as_bytes());
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}

fn severity(metadata: &Metadata<'_>) -> Severity {
    match *metadata.level() {
        Level::ERROR => Severity::Error,
        Level::WARN => Severity::Warning,
        Level::INFO => Severity::Info,
        _ => Severity::Debug,
    }
}

/// The message, followed by all other fields as `name=value`.
struct Text(String);

impl Visit for Text {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        // Writing to a String cannot fail.
        let _ = if field.name() == "message" {
            write!(self.0, "{value:?}")
        } else {
            write!(self.0, " {}={value:?}", field.name())
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::log::Format;

    #[test]
    fn events_below_the_level_are_left_out() {
        for (level, expected) in [
            (Severity::Error, 1),
            (Severity::Warning, 2),
            (Severity::Info, 3),
            (Severity::Debug, 4),
        ] {
            let log = Log::start(Format::Text, tempfile::tempfile().unwrap().into()).unwrap();
            let subscriber = LogSubscriber {
                log: log.clone(),
                level,
                annotate: str::to_owned,
            };
            tracing::subscriber::with_default(subscriber, || {
                tracing::error!("one");
                tracing::warn!("two");
                tracing::info!("three");
                tracing::debug!("four");
            });
            let records = log.reader(None).read().records;
            let words: Vec<_> = records
                .iter()
                .filter_map(|record| record.rsplit(' ').next())
                .collect();
            assert_eq!(words, ["one", "two", "three", "four"][..expected], "{level:?}");
        }
    }
}
