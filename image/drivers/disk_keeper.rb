# frozen_string_literal: true

require_relative 'api'
require_relative 'place'
require_relative 'room'

# A command of the transfer driver after which a disk's source is deleted. The rule for all of them: it begins only if
# the copy fits, and succeeds only when the copy is whole and on stable storage.
class OnepodDiskKeeper
  # Their scripts `mv` delete the target first, and do not look for the source (7.0.2 to 7.4.0).
  MOVING_DRIVERS = %w[local ssh ceph].freeze
  # Their scripts `mvds` and `cpds` copy a disk from its host to an image.
  SAVING_DRIVERS = %w[local ssh].freeze
  # UNKNOWN, PROLOG_MIGRATE_UNKNOWN and its failure: the source's host is dead, and the target has its own copy.
  STATES_WITHOUT_SOURCE = %w[16 60 61].freeze
  # The state EPILOG.
  TERMINATING = '11'
  MOVE = File.read("#{__dir__}/move_folder.sh").freeze
  REMOTES = '/var/lib/one/remotes'
  VENDORS_REMOTES = '/usr/share/onepod/data/remotes'

  # `config` is oned's configuration as the driver has read it.
  def initialize(id, words, config)
    @id = id
    @action, @driver, *@arguments = words
    @front_end = config['HOSTNAME']
  end

  # The block runs the vendor's script. Both return the driver's result and its message.
  def run(&script)
    return move if folder_move?
    return save(&script) if @action.match?(/\A(MVDS|CPDS)\b/i) && SAVING_DRIVERS.include?(@driver)

    yield
  rescue OnepodRefusal => e
    ['FAILURE', "#{e.message} #{advice}"]
  end

  private

  def advice
    # Only these two leave the machine in a failure, from which it can continue.
    return 'The disk is unchanged.' unless @action.casecmp?('MV') || machine.text('LCM_STATE') == TERMINATING

    "No disk is lost. An administrator removes the cause, and then runs `onevm recover --retry #{@id}`."
  end

  def place(word)
    OnepodPlace.new(word, @front_end)
  end

  def source
    place(@arguments[0])
  end

  def target
    place(@arguments[1])
  end

  # An operator's own script stays in charge.
  def folder_move?
    return false unless @action.casecmp?('MV') && MOVING_DRIVERS.include?(@driver) && target.path.end_with?("/#{@id}")

    [REMOTES, VENDORS_REMOTES].map { |remotes| File.binread("#{remotes}/tm/#{@driver}/mv") }.uniq.one?
  end

  def move
    unless STATES_WITHOUT_SOURCE.include?(machine.text('LCM_STATE'))
      size = own_size(source)
      size ? move_from(source, size) : find_folder
    end
    %w[SUCCESS -]
  end

  def own_size(folder)
    folder.size(created: machine.text('STIME'))
  end

  # A folder that is there already is replaced, or is the source itself under another name.
  def move_from(origin, size)
    growth = target.local? ? [size - target.size.to_i, 0].max : size
    OnepodRoom.hold(target, growth) do
      origin.run(MOVE, origin.path, target.host, target.path, size, forward_agent: true)
    end
  end

  # The source is missing after an attempt that was complete, and after an undeployment that had only reported success.
  def find_folder
    has_arrived = target.size
    left, size = folder_on_last_host(may_be_unreachable: has_arrived)
    raise OnepodRefusal, "Both #{left} and #{target} exist: remove the outdated one." if size && has_arrived
    return move_from(left, size) if size
    return if has_arrived || !machine.elements['TEMPLATE/DISK']

    raise OnepodRefusal, "#{source} does not exist. Perhaps its volume is new, or a mount hides it."
  end

  def folder_on_last_host(may_be_unreachable:)
    host = machine.get_elements('HISTORY_RECORDS/HISTORY')[-2]&.text('HOSTNAME')
    left = place("#{host}:#{source.path}")
    [left, own_size(left)] if host && source.local? && left.to_s != target.to_s
  rescue OnepodRefusal
    raise unless may_be_unreachable
  end

  def save(&script)
    result, message = OnepodRoom.hold(target, growth_of_image, &script)
    raise OnepodRefusal, "The copy has failed. #{message.delete_prefix('-')}".strip unless result == 'SUCCESS'

    target.run('sync --file-system "$1"', target.path)
    [result, message]
  end

  # tar removes a plain file before it writes the new one.
  def growth_of_image
    size = source.size or raise OnepodRefusal, "#{source} does not exist."
    image = target
    is_replaced = image.local? && File.file?(image.path) && !File.symlink?(image.path)
    is_replaced ? [size - image.size, 0].max : size
  end

  def machine
    @machine ||= OnepodApi.persist { OnepodApi.info('vm', @id) } or raise OnepodRefusal, 'It does not exist.'
  end
end
