//! Adds the chart's values to the messages of a status that a person reads. The JSON keeps the plain messages.

use onepod_settings::helm;
use onepod_status::view::Status;

pub fn add_to(status: &mut Status) {
    let of_stages = status
        .stages
        .iter_mut()
        .flat_map(|stage| stage.cause.iter_mut().chain(&mut stage.notes));
    let errors = status.errors.iter_mut().map(|error| &mut error.text);
    for message in status.reasons.iter_mut().chain(of_stages).chain(errors) {
        *message = helm::annotate(message);
    }
}
