# frozen_string_literal: true

require_relative 'forms'

# Refuses the live migrations that can lose a guest's data, before their first step. The scheduler orders migrations
# too, so the API's filter would not see all of them.
module OnepodLiveMigration
  RELEASE = '/usr/share/onepod/release'
  FIRST_SAFE_RELEASE = [7, 4, 2].freeze
  WAY_PAST = 'Power it off, and migrate it then.'

  # Raises an OnepodRefusal.
  def self.check(machine)
    return unless (File.read(RELEASE).split('.').map(&:to_i) <=> FIRST_SAFE_RELEASE).negative?

    from, to = machine.get_elements('HISTORY_RECORDS/HISTORY').last(2).map { |history| history.text('DS_ID') }
    if from != to
      # The vendor's #8092: the driver copies the files over the disks that QEMU already uses.
      has_snapshots = machine.elements['TEMPLATE/SNAPSHOT']
      raise OnepodRefusal, "A live move would damage its snapshots. #{WAY_PAST}" if has_snapshots
    elsif thin_volume?(machine)
      # The vendor's #8163: both hosts have the thin pool active at the same time.
      raise OnepodRefusal, "A live migration can damage its thin volumes. #{WAY_PAST}"
    end
  end

  def self.thin_volume?(machine)
    disks = machine.get_elements('TEMPLATE/DISK[TM_MAD="fs_lvm_ssh"]')
    disks.any? { |disk| disk.text('LVM_THIN_ENABLE').to_s.casecmp?('yes') }
  end
end
