# frozen_string_literal: true

require_relative 'administrators_imports'
require_relative 'api'
require_relative 'forms'
require_relative 'protected_paths'
require_relative 'restricted_dirs'

# A request of oned to the datastore driver, with the forms of what a user can set in it.
class OnepodImageRequest
  # The scripts put a URL or a file's name between single quotes, after they have expanded its backslashes.
  WEB = %r{https?://[^'\\[:cntrl:]]+}.freeze
  FILE = %r{(?!-|.*://)[\w .,:;/+=@%~#&!^(){}\[\][:^ascii:]-]*}.freeze
  # The datastore, the backup job, the increments, and the path of a disk (7.0.2 to 7.4.0, BackupRestore in backup.rb).
  BACKUP = %r{(restic|rsync)(\+rbd)?://\d+/\d*/\d+:\h{6,}(,\d+:\h{6,})*(/+(?!\.\./)[\w.@+=-]+)+/disk(\.\w+)+}.freeze
  ANY_SCHEME = %r{[a-z][a-z0-9+]*://[\w.:/+@=,%~?&-]+}.freeze

  ADVICE = 'an http or https URL without quotes and backslashes (write %27 and %5C), or the name of a file ' \
           'without quotes, control characters and any of \\$*?<>|'
  PATH = OnepodForm.new(Regexp.union(WEB, FILE, BACKUP), ADVICE)
  TRUSTED_PATH = OnepodForm.new(Regexp.union(WEB, FILE, ANY_SCHEME), ADVICE)
  BACKUP_PATH = OnepodForm.new(BACKUP, 'a disk of a backup if FROM_BACKUP_DS is set. Use oneimage restore')

  # Each action checks only what its scripts read, so that an image that was refused can be deleted.
  FORMS = {
    'CP' => { 'IMAGE/TEMPLATE/MD5' => OnepodForm::HEXADECIMAL, 'IMAGE/TEMPLATE/SHA1' => OnepodForm::HEXADECIMAL,
              'IMAGE/SIZE' => OnepodForm::NUMBER },
    'MKFS' => { 'IMAGE/FS' => OnepodForm::NAME, 'IMAGE/FORMAT' => OnepodForm::NAME,
                'IMAGE/SIZE' => OnepodForm::NUMBER },
    'CLONE' => { 'IMAGE/PATH' => OnepodForm::LOCATION, 'IMAGE/SIZE' => OnepodForm::NUMBER },
    'RESTORE' => { 'TEMPLATE/NAME' => OnepodForm.new(/[^"\\[:cntrl:]]*/, 'one line without " and \\') }
  }.freeze
  BACKUP_FORMS = { 'IMAGE//BACKUP_JOB_ID' => OnepodForm::NUMBER,
                   'IMAGE/BACKUP_INCREMENTS/INCREMENT/SOURCE' => OnepodForm::NAME }.freeze

  # `onepod upload` sets this attribute, because the files that its disk names are on another machine.
  SELF_CONTAINED = 'IMAGE/TEMPLATE/ONEPOD_SELF_CONTAINED'

  BACKUP_DRIVERS = %w[restic rsync].freeze
  # The size checks of these drivers know only files and the web.
  COPYING_DRIVERS = %w[fs ceph lvm].freeze
  # A guest cannot write the header of these formats.
  CONTAINERS = %w[qcow2 qed vmdk].freeze

  # The driver has loaded REXML from the vendor's gems before it answers oned's first request, INIT.
  def initialize(action, base64)
    @action = action
    @xml = base64.unpack1('m')
    @root = REXML::Document.new(@xml.dup).root
  end

  # Raises an OnepodRefusal.
  def check
    check_structure
    # oned sends STAT before it creates an image, and CP to fill it. An image from a marketplace has no STAT.
    check_path if %w[STAT CP].include?(@action)
    OnepodForm.check_all(@root, FORMS.fetch(@action, {}))
    OnepodForm.check_all(@root, BACKUP_FORMS) if BACKUP_DRIVERS.include?(driver)
  end

  # The shell functions for a script that reads what a tenant or a stranger has chosen: a server's answer, or the first
  # bytes of a disk.
  def shell_guard
    case @action
    when 'STAT', 'CP' then may_refer_to_files? ? 'guard_downloads.sh' : 'guard_disks.sh'
    when 'CLONE', 'SNAP_FLATTEN' then 'guard_disks.sh' unless CONTAINERS.include?(@root.text('IMAGE/FORMAT'))
    end
  end

  # Whether an administrator has chosen the URL, or the marketplace that names it.
  def any_server?
    from_marketplace? || (%w[STAT CP].include?(@action) && known_administrator?)
  end

  # The request for the vendor's script, which compares checksums in lower case.
  def to_base64
    [@xml.gsub(/<(?:MD5|SHA1)>(?:<!\[CDATA\[)?\K[ \h]+/, &:downcase)].pack('m0')
  end

  # The datastore's directory in the pod. With a BRIDGE_LIST, the image goes to another host instead.
  def local_directory
    @root.text('DATASTORE/BASE_PATH') if @root.text('DATASTORE/TEMPLATE/BRIDGE_LIST').to_s.empty?
  end

  private

  def check_structure
    parts = @root.elements.map(&:name)
    raise OnepodRefusal, 'The attributes of the image must be text, and not XML.' unless parts.uniq == parts

    check_backup_job if @action == 'STAT'
    check_options if @action == 'RESTORE'
  end

  # oned does not escape this attribute in a STAT, so only the unparsed text shows where its value ends.
  def check_backup_job
    OnepodForm::NUMBER.check('BACKUP_JOB_ID', @xml[%r{<BACKUP_JOB_ID>(.*)</BACKUP_JOB_ID>}m, 1])
  end

  # A restore acts as the USERNAME that oned adds after the user's options.
  def check_options
    return if @root.get_elements('TEMPLATE/USERNAME') == @root.get_elements('TEMPLATE/*').last(1)

    raise OnepodRefusal, 'The options of a restore are NAME, NO_IP, NO_NIC, INCREMENT_ID and DISK_ID.'
  end

  def check_path
    path, safe_dirs = %w[IMAGE/PATH DATASTORE/TEMPLATE/SAFE_DIRS].map { |name| @root.text(name).to_s.b }
    [path, path.strip].uniq.each do |file|
      place = OnepodProtectedPaths.closed_place(file, safe_dirs.split) or next
      raise OnepodRefusal, "Not allowed to copy an image from #{place}, where the front-end keeps secrets. " \
                           'Use another PATH.'
    end
    OnepodForm.check_all(@root, 'IMAGE/PATH' => form_of(path))
    OnepodRestrictedDirs.check(path, @root.elements['DATASTORE']) if @action == 'CP'
  end

  # STAT names no owner, so the scheme of an addon is refused only when a tenant's image is copied.
  def form_of(path)
    return BACKUP_PATH if BACKUP_DRIVERS.include?(driver)
    # oned keeps only the first word of such a folder, and does not escape it in libvirt's XML.
    return OnepodForm::LOCATION if driver == 'virtiofs'
    return PATH if PATH.match?(path)

    is_trusted = @action == 'STAT' ? !COPYING_DRIVERS.include?(driver) : from_marketplace? || of_administrator?
    is_trusted ? TRUSTED_PATH : PATH
  end

  def driver
    @root.text('DATASTORE/DS_MAD')
  end

  def from_marketplace?
    !@root.elements['MARKETPLACE'].nil?
  end

  def may_refer_to_files?
    !from_marketplace? && !@root.elements[SELF_CONTAINED] && known_administrator?
  end

  # An exception would end the driver's thread without an answer to oned.
  def known_administrator?
    defined?(@is_of_administrator) ? @is_of_administrator : @is_of_administrator = of_administrator?
  rescue StandardError => e
    warn "onepod checks the image as a tenant's, because it cannot look up the owner: #{e.message}"
    @is_of_administrator = false
  end

  def of_administrator?
    return OnepodAdministratorsImports.include?(@root.text('IMAGE/PATH').to_s) if @action == 'STAT'

    OnepodApi.persist { OnepodApi.of_administrator?(@root.elements['IMAGE']) }
  end
end
