# frozen_string_literal: true

require_relative 'api'

# A backup job backs up only the machines that its owner may still manage, by their permissions or by a rule of the ACL.
class OnepodBackupJob
  NO_JOB = '-'
  ADMINISTRATORS = '0'

  # Raises an OnepodRefusal. `id` is the word of the backup's command, which oned takes from the machine.
  def self.check_backup(id, machine_id, config)
    foreign = ordering(id, machine_id, config).find { |job| !job.may_have?(machine_id) } or return
    raise OnepodRefusal, "The owner of backup job #{foreign.id} may not manage this virtual machine."
  end

  # The jobs that can have ordered a backup of the machine: the one that it names, and those that wait for it.
  def self.ordering(id, machine_id, config)
    jobs = OnepodApi.pool('backupjob', -2, -1, -1).map { |job| new(job, config) }
    raise OnepodRefusal, "Backup job #{id} does not exist any more." unless [NO_JOB, *jobs.map(&:id)].include?(id)

    jobs.select { |job| job.id == id || job.waits_for?(machine_id) }
  end
  private_class_method :ordering

  # `job` is oned's XML element, and `config` is oned's configuration as the driver has read it.
  def initialize(job, config)
    @job = job
    @zone = config['FEDERATION'].to_s[/ZONE_ID=(\d+)/, 1] || '0'
  end

  def id
    @job.text('ID')
  end

  def waits_for?(machine_id)
    @job.get_elements('OUTDATED_VMS/ID | BACKING_UP_VMS/ID').map(&:text).include?(machine_id.to_s)
  end

  def may_have?(machine_id)
    return true if groups.include?(ADMINISTRATORS)

    machine = OnepodApi.info('vm', machine_id)
    !machine.nil? && may_manage?(machine)
  end

  private

  def owner
    @job.text('UID')
  end

  def groups
    @groups ||= OnepodApi.info('user', owner)&.get_elements('GROUPS/ID').to_a.map(&:text)
  end

  def may_manage?(machine)
    machine.text('UID') == owner || shared?(machine) ||
      granted?(['*', "##{owner}", *groups.map { |group| "@#{group}" }], names_of(machine))
  end

  def shared?(machine)
    machine.text('PERMISSIONS/OTHER_M') == '1' ||
      (machine.text('PERMISSIONS/GROUP_M') == '1' && groups.include?(machine.text('GID')))
  end

  # How a rule can name the machine: with all others, alone, by its group, or by its cluster.
  def names_of(machine)
    cluster = machine.get_elements('HISTORY_RECORDS/HISTORY/CID').last&.text
    ['*', "##{machine.text('ID')}", "@#{machine.text('GID')}", "%#{cluster}"]
  end

  # A rule reads like `#5 VM+NET/@100 USE+MANAGE *`.
  def granted?(users, machines)
    OnepodApi.parse(OnepodApi.call('one.acl.info')).get_elements('ACL/STRING').any? do |rule|
      user, kinds, objects, rights, zone = rule.text.split(%r{[ /]})
      users.include?(user) && machines.include?(objects) && ['*', "##{@zone}"].include?(zone) &&
        kinds.split('+').include?('VM') && rights.split('+').include?('MANAGE')
    end
  end
end
