//! The tokens that zones share: that of their links, and each user's `TOKEN_PASSWORD`.

use support::random::hexadecimal;
use support::text::expect;

use super::*;

/// Two comparisons of the zones, and the replication after each.
const REPLACEMENT_TIMEOUT: Duration = Duration::from_mins(1);

fn token_of(secret: &str) -> Result<&str> {
    let link = secret.lines().find(|line| line.contains("link: "));
    link.and_then(|line| line.trim_end_matches('"').rsplit(' ').next())
        .context("the Secret has no link")
}

fn findings(master: &Zone) -> Result<String> {
    master.container()?.run_timer("check-accounts")?.success()?;
    Ok(master.onepod(&["status"])?.text())
}

/// The zone `late` is linked and does not run, so it confirms no new token, like a zone of an earlier release.
#[fault(with_zones)]
fn an_old_link_works_while_its_token_is_replaced(bed: &mut TestBed) -> Result<()> {
    let admin = bed.session();
    let (mut main, mut edge) = (Zone::new(bed, "main", 1)?, Zone::new(bed, "edge", 2)?);
    main.make_master();
    main.start(bed)?;
    let secret = main.link(&edge)?;
    let (new, old) = (token_of(&secret)?, hexadecimal(64));
    ensure!(
        new.len() == 64 && new.contains(char::is_uppercase),
        "oned has generated the token"
    );
    main.link(&Zone::new(bed, "late", 3)?)?;
    main.call(
        &admin,
        "one.user.login",
        &[Text("onepod-zones"), Text(&old), Int(-1), Int(-1)],
    )?;
    edge.make_slave(&secret.replace(new, &old))?;
    edge.start(bed)?;
    let log_in = || {
        call_at(
            main.api,
            &format!("onepod-zones:{old}"),
            "one.user.info",
            &[Int(-1)],
        )
    };
    until("the slave's confirmation", REPLACEMENT_TIMEOUT, || {
        expect(
            &main.call(&admin, "one.zone.info", &[Int(100)])?,
            &["ONEPOD_HAS_NEW_TOKEN"],
        )
    })?;
    expect(&findings(&main)?, &["links have a token that may be guessed"])?;
    log_in()?;

    main.call(&admin, "one.zone.delete", &[Int(101)])?;
    until("the end of the old token", REPLACEMENT_TIMEOUT, || {
        ensure!(log_in().is_err(), "it works");
        Ok(())
    })?;
    edge.start(bed)?;
    edge.expect_state("edge", &["in-sync"])?;
    let findings = findings(&main)?;
    ensure!(
        !findings.contains("guessed") && !findings.contains("one_key"),
        "{findings}"
    );
    Ok(())
}

#[fault(with_zones)]
fn a_guest_in_another_zone_keeps_its_token(bed: &mut TestBed) -> Result<()> {
    let admin = bed.session();
    let (mut main, mut edge) = (Zone::new(bed, "main", 1)?, Zone::new(bed, "edge", 2)?);
    main.make_master();
    main.start(bed)?;
    edge.configure("ONEGATE_ENDPOINT: 'http://127.0.0.1:5030',")?;
    edge.make_slave(&main.link(&edge)?)?;
    edge.start(bed)?;
    let weak = hexadecimal(64);
    let [alice, bob] = [main.add_user(&admin, "alice")?, main.add_user(&admin, "bob")?];
    let guest = [Text("CPU = 0.1 MEMORY = 64 CONTEXT = [TOKEN = YES]"), Bool(true)];
    edge.call("alice:alice", "one.vm.allocate", &guest)?;
    for user in [alice, bob] {
        main.call(
            &admin,
            "one.user.update",
            &[Int(user), Text(&format!("TOKEN_PASSWORD = {weak}")), Int(1)],
        )?;
    }
    expect(
        &findings(&main)?,
        &[&format!("tokens for OneGate may be guessed: ID {alice}.")],
    )?;
    let has_old = |user| anyhow::Ok(main.call(&admin, "one.user.info", &[Int(user)])?.contains(&weak));
    ensure!(
        [has_old(alice)?, has_old(bob)?] == [true, false],
        "the wrong users have a new TOKEN_PASSWORD"
    );
    Ok(())
}
