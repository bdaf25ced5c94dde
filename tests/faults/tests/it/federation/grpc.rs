//! Clients of a slave that use gRPC. These tests need packages that were built with it, as the vendor's are since 7.2.

use anyhow::{Result, ensure};
use support::certificates::Authority;
use support::opennebula::Value::Int;
use support::testbed::TestBed;
use support::text::expect;

use super::zone::Zone;
use super::{master_and_slave, tls, with_zones};
use crate::fault;

/// Calls each method of the shared objects as alice, with a value in every field, and prints the status codes.
const CALL_EVERYTHING: &str = r##"
require 'load_opennebula_paths'
require 'opennebula/lib/grpc_client'
values = { string: 'x', bool: true }
%w[Acl User Group Vdc Zone MarketPlace MarketPlaceApp].each do |kind|
  service = One.const_get(kind.sub('Place', '').capitalize).const_get(kind + 'Service')
  stub = service::Stub.new('localhost:2634', :this_channel_is_insecure)
  service::Service.rpc_descs.each do |name, rpc|
    fields = rpc.input.descriptor.to_h { |one| [one.name.to_sym, one.label == :repeated ? [999] : values.fetch(one.type, 999)] }
    stub.send(GRPC::GenericService.underscore(name.to_s), rpc.input.new(**fields, session_id: 'alice:alice'))
    puts "#{kind} #{name} 0"
  rescue GRPC::BadStatus => e
    puts "#{kind} #{name} #{e.code}"
  end
end
"##;

fn by_grpc(zone: &Zone, script: &str) -> Result<String> {
    zone.container()?
        .exec(&[("ONEAPI_PROTOCOL", "grpc")], &["sh", "-ec", script])?
        .success()
}

/// The zones reach each other only by https, so no call can take the master's own gRPC port.
#[fault(with_zones)]
fn a_slave_answers_as_its_master_does(bed: &mut TestBed) -> Result<()> {
    let (mut main, mut edge) = tls::zones(bed, &Authority::new()?)?;
    main.start(bed)?;
    edge.make_slave(&main.link(&edge)?)?;
    edge.start(bed)?;
    by_grpc(&edge, "oneuser create alice alice --group users")?;
    edge.expect_running_vm("alice:alice")?;
    // The command asks whether it may overwrite oneadmin's login.
    let token = by_grpc(
        &edge,
        "echo no | oneuser token-create --user alice --password alice --time -1 | tail -1",
    )?;
    main.call(token.trim(), "one.user.info", &[Int(-1)])?;

    // oned itself sends a new marketplace to the master.
    by_grpc(
        &edge,
        "printf 'NAME = süd\\nMARKET_MAD = http\\nBASE_URL = x\\nPUBLIC_DIR = /tmp' | onemarket create",
    )?;
    edge.expect_tables_of(&main, bed)?;
    by_grpc(&edge, "onemarket chown süd alice; onemarket chmod süd 640")?;
    let market = main.call("alice:alice", "one.market.info", &[Int(100)])?;
    expect(
        &market,
        &[
            "<NAME>süd<",
            "<UNAME>alice<",
            "<GNAME>oneadmin<",
            "<GROUP_U>1<",
            "<GROUP_M>0<",
        ],
    )?;

    let of_master = main.container()?.run(&["ruby", "-e", CALL_EVERYTHING])?;
    let of_slave = edge.container()?.run(&["ruby", "-e", CALL_EVERYTHING])?;
    expect(&of_slave, &["Acl AddRule 7", "Vdc AddHost 5"])?;
    let differing: Vec<_> = of_master
        .lines()
        .zip(of_slave.lines())
        .filter(|(one, other)| one != other)
        .collect();
    ensure!(differing.is_empty(), "{differing:?}");
    Ok(())
}

/// A slave that was set up by hand has an `ENDPOINT_GRPC`, which the master's oned prefers.
#[fault(with_zones)]
fn the_master_replicates_to_the_linked_address(bed: &mut TestBed) -> Result<()> {
    let (mut main, edge) = master_and_slave(bed)?;
    let admin = bed.session();
    main.stop()?;
    bed.database.query(&format!(
        "UPDATE of_main.zone_pool SET body = REPLACE(body, '<TEMPLATE>', '<TEMPLATE><ENDPOINT_GRPC>{}:9</ENDPOINT_GRPC>') WHERE oid = 100",
        edge.api.ip()
    ))?;
    main.start(bed)?;
    edge.expect_tables_of(&main, bed)?;
    main.add_user(&admin, "alice")?;
    edge.expect_running_vm("alice:alice")
}
