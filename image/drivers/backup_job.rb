# frozen_string_literal: true

require_relative 'api'

# A backup of a job begins only if the job's owner may manage the machine, by its permissions or by a rule of the ACL.
class OnepodBackupJob
  NO_JOB = '-'
  ADMINISTRATORS = '0'

  # `id` is the word of a backup's command, and `config` is oned's configuration as the driver has read it.
  def initialize(id, config)
    @id = id
    @zone = config['FEDERATION'].to_s[/ZONE_ID=(\d+)/, 1] || '0'
  end

  # Raises an OnepodRefusal.
  def check(machine_id)
    return if @id == NO_JOB

    job = OnepodApi.info('backupjob', @id) or raise OnepodRefusal, "Backup job #{@id} does not exist any more."
    return if may_manage?(job.text('UID'), OnepodApi.info('vm', machine_id))

    raise OnepodRefusal, "The owner of backup job #{@id} may not manage this virtual machine."
  end

  private

  def may_manage?(user_id, machine)
    return true if machine.text('UID') == user_id

    groups = OnepodApi.info('user', user_id)&.get_elements('GROUPS/ID').to_a.map(&:text)
    return true if groups.include?(ADMINISTRATORS) || shared?(machine, groups)

    granted?(['*', "##{user_id}", *groups.map { |group| "@#{group}" }], names_of(machine))
  end

  def shared?(machine, groups)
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
