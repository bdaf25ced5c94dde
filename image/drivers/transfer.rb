# frozen_string_literal: true

require_relative 'api'
require_relative 'backup_job'
require_relative 'context_files'
require_relative 'context_sources'
require_relative 'forms'
require_relative 'live_migration'
require_relative 'protected_paths'
require_relative 'shared_storage'
require_relative 'strangers'

# A command of the transfer driver: ACTION DRIVER ARGUMENT... oned joins its words without escaping them, and the
# scripts ask oned for further attributes, so the check covers the virtual machine's disks as well as the words.
class OnepodTransfer
  DISK_FORMS = {
    OnepodForm::NAME => %w[TYPE FS FORMAT SIZE ORIGINAL_SIZE SPARSE TM_MAD TM_MAD_SYSTEM TARGET CLONE PERSISTENT
                           CEPH_TRASH RBD_FORMAT LVM_THIN_ENABLE RECOVERY_SNAPSHOT_FREQ],
    OnepodForm::NUMBER => %w[DISK_ID DATASTORE_ID DISK_SNAPSHOT_ID HOTPLUG_SAVE_AS_SNAPSHOT_ID],
    OnepodForm::LOCATION => %w[SOURCE HOTPLUG_SAVE_AS_SOURCE POOL_NAME CEPH_USER CEPH_KEY CEPH_CONF]
  }.flat_map { |form, names| names.product([form]) }.to_h.freeze
  BOOT_FORMS = %w[KERNEL INITRD].product(%w[SOURCE TM DSID]).to_h do |file, part|
    ["#{file}_DS_#{part}", OnepodForm::LOCATION]
  end.freeze
  # The scripts `delete` and `mvds` of these drivers read only the disk of their first argument (7.0.2 to 7.4.0).
  SINGLE_DISK_DRIVERS = %w[local ssh shared qcow2 ceph].freeze

  # `config` is oned's configuration as the driver has read it.
  def initialize(id, words, config)
    @id = id
    @action, @driver, *@arguments = words
    @config = config
    @datastores = OnepodProtectedPaths.datastores(config)
  end

  # Raises an OnepodRefusal.
  def check
    OnepodForm::NAME.check('TM_MAD_SYSTEM', @action)
    check_backup_job
    # The scripts of this driver do nothing.
    return if @driver == 'dummy'

    vm = OnepodApi.info('vm', @id) or raise 'it does not exist'
    disks_read(vm).each { |disk| check_disk(disk) }
    vm.each_element('TEMPLATE/OS') { |os| OnepodForm.check_all(os, BOOT_FORMS) } unless clean_up?
    check_arguments(vm)
    check_losses(vm)
  end

  # The command for the vendor's driver.
  def words
    [@action, @driver, *files.flat_map { |file| OnepodContextSources.of(file) }, *@arguments.drop(files.size)]
  end

  private

  def check_losses(machine)
    OnepodLiveMigration.check(machine) if @action.match?(/\A(PRE|FAIL)MIGRATE\b/i)
    front_end = @config['HOSTNAME']
    OnepodSharedStorage.check_transfer(@action, @driver, @arguments.first.to_s, front_end)
    OnepodStrangers.new(machine, front_end).check(@action, @arguments)
  end

  # A backup's first command ends with the ids of its job, its machine and its datastore.
  def check_backup_job
    OnepodBackupJob.check_backup(@arguments[-3], @id, @config) if @action.match?(/\APREBACKUP/i)
  end

  # One malformed disk must not keep a terminated machine's other disks from being saved or deleted.
  def disks_read(machine)
    disks = machine.get_elements('TEMPLATE/DISK')
    return disks unless clean_up?

    path = @arguments.first.to_s
    id = path[%r{/disk\.(\d+)\z}, 1]
    return disks.select { |disk| disk.text('DISK_ID').to_i == id.to_i } if id

    own_folder?(path) ? [] : disks
  end

  def own_folder?(path)
    path.end_with?("/#{@id}") && !path.include?('/disk.')
  end

  def clean_up?
    @action.match?(/\A(DELETE|MVDS)\b/i) && SINGLE_DISK_DRIVERS.include?(@driver)
  end

  def check_disk(disk)
    OnepodForm.check_all(disk, DISK_FORMS)
    type, save, source = %w[TYPE SAVE SOURCE].map { |name| disk.text(name).to_s.downcase }
    is_saved = save == 'yes' && !source.empty?
    raise OnepodRefusal, 'SAVE needs a persistent image.' if is_saved && %w[fs swap].include?(type)
  rescue OnepodRefusal => e
    raise OnepodRefusal, "DISK/#{e.message}"
  end

  # A context has its files before the destination and two ids.
  def files
    @action.match?(/\ACONTEXT\b/i) ? @arguments[0...-3] : []
  end

  def check_arguments(machine)
    OnepodContextFiles.new(machine, @config).check(files)
    @arguments.drop(files.size).each { |word| check_location(machine, word) }
  end

  def check_location(machine, word)
    OnepodForm::LOCATION.check('The name of a host or of a path', word)
    place = closed_place(word.b[%r{(?:\A|:)(/.*)}, 1])
    return if !place || OnepodApi.of_administrator?(machine)

    raise OnepodRefusal, "DISK/SOURCE cannot use #{place}, where the front-end keeps secrets."
  end

  # The usual path needs no look at the protected places, one of which may be on a file server that hangs.
  def closed_place(path)
    return if !path || File.expand_path(path).b.start_with?("#{@datastores}/")

    OnepodProtectedPaths.closed_tree(path, [])
  end
end
