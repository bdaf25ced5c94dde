# frozen_string_literal: true

require_relative 'when_defined'

# Keeps a guest's VNC or SPICE port on the host's loopback unless somebody has chosen its password. Sunstone tunnels to
# it over ssh.
module OnepodGuardConsoles
  LOOPBACK = '127.0.0.1'
  # None, or one in the form of RANDOM_PASSWD, which has only 31 bits. guard_saved_consoles.sh has the same forms.
  WEAK_PASSWORD = /\A([0-9a-f]{8}|[0-9a-f]{59,})?\z/.freeze
  ATTRIBUTE = /\s+([\w-]+)\s*=\s*('[^']*'|"[^"]*")/.freeze
  GRAPHICS = %r{<graphics(?<attributes>(?:\s+[\w-]+\s*=\s*(?:'[^']*'|"[^"]*"))*)\s*(?<rest>/>|>.*?</graphics>)}m.freeze
  LISTEN_ON_NETWORK = %r{<listen\s[^>]*\b(address|network)\b[^>]*>(\s*</listen>)?}.freeze
  # The actions whose XML is only on the host. A cold migration ends with a restore.
  SAVED_STATE = /\A(restore|SNAPSHOTCREATE|SNAPSHOTDELETE)\z/.freeze

  # The rest of libvirt's XML stays as it is, because the vendor's scripts search its text.
  def self.confine(domain)
    domain.b.gsub(GRAPHICS) do |element|
      attributes, rest = Regexp.last_match.captures
      values = attributes.scan(ATTRIBUTE).to_h
      open?(values.transform_values { |quoted| quoted[1...-1] }, rest) ? on_loopback(values, rest) : element
    end.force_encoding(domain.encoding)
  end

  def self.on_loopback(values, rest)
    attributes = values.merge('listen' => "'#{LOOPBACK}'").map { |name, quoted| " #{name}=#{quoted}" }
    "<graphics#{attributes.join}#{rest.gsub(LISTEN_ON_NETWORK, '')}"
  end

  def self.open?(values, rest)
    has_port = !values.key?('socket') && (!rest.include?('<listen') || LISTEN_ON_NETWORK.match?(rest))
    %w[vnc spice].include?(values['type']) && WEAK_PASSWORD.match?(values['passwd'].to_s) && has_port
  end

  # The driver gives a boot's XML to the script as its input (7.0.2 to 7.4.0, one_vmm_exec.rb).
  def do_action(parameters, id, host, action, options = {})
    options = options.merge(stdin: OnepodGuardConsoles.confine(options[:stdin].to_s)) if action == :deploy
    return super(parameters, id, host, action, options) unless SAVED_STATE.match?(action) && @shell == 'bash'

    shell = options[:ssh_stream] || (own_shell = get_ssh_stream(action, host, id))
    super(parameters, id, host, action, options.merge(ssh_stream: shell.extend(SavedState)))
  ensure
    own_shell&.close
  end

  # Gives the shell on the host a function in place of virsh.
  module SavedState
    def run(*)
      @stream.open unless @stream.opened?
      @stream.stdin.write(File.read("#{__dir__}/guard_saved_consoles.sh")) if @stream.alive?
      super
    end
  end
end

OnepodWhenDefined.of('ExecDriver') { |driver| driver.prepend(OnepodGuardConsoles) }
