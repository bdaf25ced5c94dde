# frozen_string_literal: true

# The client of a service during one step. The service's owner writes its document, so the document proves nothing about
# the objects that it names: each call goes to oned as the owner, and oned decides. The user who has begun the step
# keeps their own rights only for the document, and for objects that are the service's by oned's own records.
class OnepodServiceRights
  # These calls put the document's text into a new object.
  CREATIONS = %w[template.info template.instantiate vrouter.allocate vrouter.instantiate vntemplate.instantiate
                 vn.reserve].freeze
  NETWORK_CREATIONS = %w[vntemplate.instantiate vn.reserve].freeze
  # OneFlow has another way, or continues without them.
  OPTIONAL_CALLS = %w[vm.recover vn.update vn.delete].freeze
  # Where an object of each kind names its service.
  SERVICE_IDS = { 'vm' => 'USER_TEMPLATE/SERVICE_ID', 'vrouter' => 'TEMPLATE/SERVICE_ID',
                  'vn' => 'TEMPLATE/SERVICE_ID' }.freeze
  # oneadmin and serveradmin, as whom OneFlow without this code creates objects of other users' services.
  SYSTEM_USERS = %w[0 1].freeze
  ADMINISTRATORS = '0'
  UNCHANGED_PERMISSIONS = Array.new(9, -1).freeze
  APPEND = 1

  # oned's last refusal of a call that was made as the owner for somebody else.
  attr_reader :refusal

  # `login` has begun the step: NAME, NAME:GROUP, or nil for OneFlow itself. `pool` gives the client of any login.
  def initialize(service, login, pool)
    @id, @owner_id, @group_id = %w[ID UID GID].map { |name| service[name] }
    @caller = service.client
    @caller_name, @caller_group = login&.split(':')
    @is_owner = @caller_name == service['UNAME']
    @pool = pool
    @members = {}
  end

  # A failed creation for somebody else throws this object, because OneFlow does not handle all such failures.
  def call(action, *arguments)
    return @caller.call(action, *arguments) if action.start_with?('document.')

    answer = client_for(action, arguments.grep(Integer).first).call(action, *arguments)
    OpenNebula.is_error?(answer) ? note(action, answer) : mark_network(action, answer)
    answer
  rescue StandardError => e
    error = OpenNebula::Error.new("Cannot act for the owner of service #{@id}: #{e.message}",
                                  OpenNebula::Error::EAUTHORIZATION)
    note(action, error)
    error
  end

  # OneFlow asks for this before it scales a role.
  def use_group_of_service
    @caller_group = @group_id if @is_owner
  end

  private

  def client_for(action, id)
    return @caller_group ? owner_in(@caller_group) : @caller if @is_owner
    return @caller if !CREATIONS.include?(action) && member?(action[/\w+/], id)

    expect_right_to_manage if @caller_name
    owner_in(@group_id)
  end

  # The answer lasts for the step, because a failed `oneflow chown` must give back what it has given away.
  def member?(kind, id)
    @members.fetch([kind, id]) do
      object = OnepodApi.info(kind, id) if SERVICE_IDS.key?(kind)
      @members[[kind, id]] = object && (owned?(object) || made_for_service?(object, SERVICE_IDS[kind]))
    end
  end

  # OneFlow itself has no rights of its own to keep.
  def owned?(object)
    @caller_name && object.text('UID') == @owner_id
  end

  def made_for_service?(object, service_id)
    is_ours = SYSTEM_USERS.include?(object.text('UID')) || object.text('UNAME') == @caller_name
    is_ours && object.text(service_id) == @id
  end

  # Somebody who may only read the service does not get its owner's rights. The call changes nothing.
  def expect_right_to_manage
    @permission ||= @caller.call('document.chmod', Integer(@id), *UNCHANGED_PERMISSIONS)
    raise @permission.message if OpenNebula.is_error?(@permission)
  end

  # oned believes the group in a login of OneFlow, and a service keeps its group when it gets another owner.
  def owner_in(group_id)
    groups = owner.get_elements('GROUPS/ID').map(&:text)
    is_allowed = groups.include?(group_id) || groups.include?(ADMINISTRATORS)
    # Without a group, a login has the primary one for new objects, and the rights of all.
    is_named = is_allowed && (@is_owner || group_id != owner.text('GID'))
    @pool.client(is_named ? "#{owner.text('NAME')}:#{group_id}" : owner.text('NAME'))
  end

  def owner
    @owner ||= OnepodApi.info('user', @owner_id) or raise 'that user does not exist'
  end

  def note(action, error)
    return if @is_owner || OPTIONAL_CALLS.include?(action)

    is_creation = CREATIONS.include?(action)
    @refusal = error if is_creation || error.errno == OpenNebula::Error::EAUTHORIZATION
    throw self if is_creation
  end

  # OneFlow names the service in its machines and routers only, and `oneflow chown` leaves the networks as they are.
  def mark_network(action, id)
    call('vn.update', id, "SERVICE_ID = #{@id}", APPEND) if NETWORK_CREATIONS.include?(action)
  end
end
