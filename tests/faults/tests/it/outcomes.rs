//! oned allocates an object while the database fails, and goes on allocating afterwards.

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use crate::prelude::*;
use crate::stalls::wait_for_statements;

fn allocate(session: &str) -> Result<i64> {
    allocate_vm(session, "NAME = next\nDESCRIPTION = \"it's (1), ü\"")
}

/// oned would take the timeouts of its read for a missing counter, and begin at 0 again.
#[fault]
fn a_locked_counter_is_not_reset(bed: &mut TestBed) -> Result<()> {
    let front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    let session = bed.session();
    let database = &bed.database;
    let before = allocate(&session)?;
    database.query("SET GLOBAL lock_wait_timeout = 1; KILL USER oneadmin")?;
    let next = thread::scope(|scope| {
        scope.spawn(|| {
            database.query("LOCK TABLES opennebula.pool_control WRITE WAIT 30; SELECT SLEEP(8) AS locked")
        });
        until("the lock", Duration::from_secs(5), || {
            expect(&database.query("SHOW PROCESSLIST")?, &["AS locked"])
        })?;
        let allocation = scope.spawn(|| allocate(&session));
        wait_for_statements(&front_end)?;
        allocation.join().map_err(|_| anyhow!("the client panicked"))?
    })?;
    ensure!(next == before + 1, "VM {next} follows VM {before}");
    front_end.expect_not_restarted(&oned)
}

#[fault]
fn a_counter_below_its_pool_is_repaired(bed: &mut TestBed) -> Result<()> {
    let mut front_end = bed.start_with_data()?;
    let last = allocate(&bed.session())?;
    bed.query("UPDATE opennebula.pool_control SET last_oid = 0 WHERE tablename = 'vm_pool'")?;
    front_end.stop()?;

    let mut front_end = bed.start()?;
    front_end.wait_ready()?;
    ensure!(allocate(&bed.session())? == last + 1);
    front_end.wait_output("the ID counter for vm_pool was 0")
}

/// The server commits an `INSERT`, and its answer is lost, as when it restarts.
#[fault]
fn an_insert_whose_answer_is_lost_succeeds_once(bed: &mut TestBed) -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    bed.pod.set("DB_PORT", &listener.local_addr()?.port().to_string());
    let is_armed = Arc::new(AtomicBool::new(false));
    let of_relay = Arc::clone(&is_armed);
    thread::spawn(move || {
        listener
            .incoming()
            .try_for_each(|client| lose_one_answer(client?, &of_relay))
    });
    let front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    let before = allocate(&bed.session())?;

    is_armed.store(true, Ordering::Relaxed);
    let ids = [allocate(&bed.session())?, allocate(&bed.session())?];

    ensure!(!is_armed.load(Ordering::Relaxed), "no answer was lost");
    ensure!(ids == [before + 1, before + 2], "{ids:?} follow {before}");
    front_end.expect_not_restarted(&oned)
}

/// The server is shut down or killed 30 times while clients allocate. Each call succeeds, and creates exactly one virtual machine.
#[fault]
fn restarts_under_allocations(bed: &mut TestBed) -> Result<()> {
    const CLIENTS: usize = 4;
    let front_end = bed.start_with_data()?;
    let oned = front_end.service("oned")?;
    let session = bed.session();
    // A commit takes as long as on a disk, so that the end of the server falls between a commit and its answer.
    let slow_commits = [
        "--log-bin=binlog",
        "--binlog-commit-wait-count=100",
        "--binlog-commit-wait-usec=10000",
    ];
    bed.database.options.extend(slow_commits.map(str::to_owned));
    let allocated = AtomicUsize::new(0);
    let is_over = AtomicBool::new(false);
    let client = || {
        while !is_over.load(Ordering::Relaxed) {
            allocate(&session).inspect_err(|_| is_over.store(true, Ordering::Relaxed))?;
            allocated.fetch_add(1, Ordering::Relaxed);
        }
        Ok(())
    };
    let mut restart = |number: u32| {
        let before = allocated.load(Ordering::Relaxed);
        until("allocations", Duration::from_secs(10), || {
            ensure!(allocated.load(Ordering::Relaxed) > before + CLIENTS || is_over.load(Ordering::Relaxed));
            Ok(())
        })?;
        if number.is_multiple_of(2) {
            bed.database.shut_down()?;
        }
        bed.database.restart()
    };
    thread::scope(|scope| {
        let clients = [(); CLIENTS].map(|()| scope.spawn(client));
        let restarted = (0..30).try_for_each(&mut restart);
        is_over.store(true, Ordering::Relaxed);
        let mut ended = clients
            .into_iter()
            .map(|client| client.join().map_err(|_| anyhow!("a client panicked"))?);
        restarted.and(ended.try_for_each(|result: Result<()>| result))
    })?;
    let stored = bed.query("SELECT COUNT(*) FROM opennebula.vm_pool WHERE name = 'next'")?;
    ensure!(
        stored == allocated.into_inner().to_string(),
        "{stored} are stored"
    );
    front_end.expect_not_restarted(&oned)
}

/// Relays a connection. While it is armed, the answer to the next new virtual machine closes the connection instead.
fn lose_one_answer(mut client: TcpStream, is_armed: &Arc<AtomicBool>) -> io::Result<()> {
    const INSERT: &[u8] = b"INSERT INTO vm_pool";
    let mut server = TcpStream::connect("127.0.0.1:3306")?;
    let mut from_server = server.try_clone()?;
    let mut to_client = client.try_clone()?;
    let is_armed = Arc::clone(is_armed);
    let is_lost = Arc::new(AtomicBool::new(false));
    let loses = Arc::clone(&is_lost);
    server.set_nodelay(true).and(client.set_nodelay(true))?;
    thread::spawn(move || {
        let mut buffer = vec![0; 1 << 16];
        while let size @ 1.. = client.read(&mut buffer)? {
            let is_insert = buffer[..size]
                .windows(INSERT.len())
                .any(|window| window == INSERT);
            loses.fetch_or(
                is_insert && is_armed.swap(false, Ordering::Relaxed),
                Ordering::Relaxed,
            );
            server.write_all(&buffer[..size])?;
        }
        server.shutdown(Shutdown::Both)
    });
    thread::spawn(move || {
        let mut buffer = vec![0; 1 << 16];
        while let size @ 1.. = from_server.read(&mut buffer)?
            && !is_lost.load(Ordering::Relaxed)
        {
            to_client.write_all(&buffer[..size])?;
        }
        to_client.shutdown(Shutdown::Both)
    });
    Ok(())
}
