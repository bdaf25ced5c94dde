//! Adds the chart's values to the messages of a status that a person reads. The JSON keeps the plain messages.

use onepod_settings::helm;
use onepod_status::view::Status;

pub fn add_to(status: &mut Status) {
    let of_stages = status
        .stages
        .iter_mut()
        .flat_map(|stage| stage.cause.iter_mut().chain(&mut stage.notes));
    let errors = status.errors.iter_mut().map(|error| &mut error.text);
    let of_database = status
        .database
        .iter_mut()
        .flat_map(|database| &mut database.cause);
    for message in status
        .reasons
        .iter_mut()
        .chain(of_stages)
        .chain(errors)
        .chain(of_database)
    {
        *message = helm::annotate(message);
    }
}
