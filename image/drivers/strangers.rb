# frozen_string_literal: true

require 'fileutils'
require_relative 'place'

# Keeps a machine away from the data of another cloud's guest with the same id. The vendor's scripts name a folder, a
# domain and a volume by that id alone, and then overwrite it, boot it or delete it. The time of their creation, STIME,
# tells two such machines apart.
class OnepodStrangers
  # In a machine's directory on the front-end. It says that Ceph had none of its volumes before its first deployment.
  OWN_VOLUMES = '/var/lib/one/vms/%<id>s/own-volumes'
  # It makes the front-end look for further strangers, and skip their ids (crates/onepod-guests/src/strangers.rs).
  MET = '/run/onepod/met-stranger'
  CEPH_OPTIONS = { 'CEPH_USER' => '--id', 'CEPH_CONF' => '--conf', 'CEPH_KEY' => '--keyfile' }.freeze
  CEPH_DEFAULTS = '/var/lib/one/remotes/etc/datastore/ceph/ceph.conf'

  def initialize(machine, front_end)
    @machine = machine
    @id = machine.text('ID')
    @front_end = front_end
  end

  # Checks the place that a command of the transfer driver changes. Raises an OnepodRefusal.
  def check(action, arguments)
    is_live_migration = action.match?(/\A(PRE|FAIL)MIGRATE\b/i)
    place = folder(is_live_migration ? [arguments[1..2].join(':')] : arguments)
    return if !place || (!is_live_migration && booted_at?(place))

    # The driver gives each transfer a thread of its own, so one look serves all commands of a transfer.
    checked = Thread.current[:onepod_checked_places] ||= []
    return if checked.include?(place.to_s)

    look_at(place)
    checked << place.to_s
  end

  private

  # The last of a command's places is its target.
  def folder(words)
    found = words.filter_map { |word| word[%r{\A[^/]+:/.*/\d+/+#{@id}(?=/|\z)}] }.last
    OnepodPlace.new(found, @front_end) if found
  end

  def booted_at?(place)
    last = @machine.get_elements('HISTORY_RECORDS/HISTORY').last
    last && booted?(last) && last.text('HOSTNAME') == place.host
  end

  def booted?(history)
    history.text('RSTIME').to_i.positive?
  end

  def look_at(place)
    volumes = new_volumes
    facts = place.ask('identify_folder "$1"; identify_domain "$1"; find_volumes "$@"', *volumes)
    others = facts.values_at('folder', 'domain').compact - [@machine.text('STIME')]
    refuse("#{place.host} has another cloud's guest") if others.any?
    refuse("#{facts['volume']} is a disk of another cloud's guest") if facts['volume']
    FileUtils.touch(format(OWN_VOLUMES, id: @id)) if volumes.any?
  end

  def refuse(finding)
    FileUtils.touch(MET)
    raise OnepodRefusal, "#{finding} with the id #{@id}. Use another host or datastore, or create the VM again."
  end

  # The arguments of `rbd info` for each volume that the first deployment creates.
  def new_volumes
    return [] if @machine.get_elements('HISTORY_RECORDS/HISTORY').any? { |history| booted?(history) }
    return [] if File.exist?(format(OWN_VOLUMES, id: @id))

    @machine.get_elements('TEMPLATE/DISK[TM_MAD="ceph"]').filter_map do |disk|
      [*ceph_options(disk), volume(disk)].join(' ') unless disk.text('CLONE') == 'NO'
    end
  end

  def ceph_options(disk)
    CEPH_OPTIONS.flat_map { |name, option| disk.text(name) ? [option, disk.text(name)] : [] }
  end

  def pool(disk)
    disk.text('POOL_NAME') || File.read(CEPH_DEFAULTS)[/^POOL_NAME="?([^"\s]+)/, 1]
  end

  def volume(disk)
    source = disk.text('SOURCE').to_s
    source = "#{pool(disk)}/one-sys" if source.empty?
    "#{source}-#{@id}-#{disk.text('DISK_ID')}"
  end
end
