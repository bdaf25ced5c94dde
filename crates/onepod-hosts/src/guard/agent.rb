# frozen_string_literal: true

# Ruby loads this into the vendor's monitoring agent on a hypervisor (im/lib/monitord_client.rb, 7.0.2 to 7.4.0).
require 'fileutils'
require 'socket'

# Signs the agent's reports with its host's name, and notes since when nobody listens at the front-end's address.
module OnepodAgent
  # By its age, a restored front-end knows at once that the host's manager is gone.
  NOTE = File.join(__dir__, 'unanswered')
  PAUSE_SECONDS = 15
  CONNECT_SECONDS = 5

  def initialize(address, port, *)
    super
    Thread.new do
      loop do
        note_contact(address, port)
        sleep PAUSE_SECONDS
      end
    end
  end

  private

  # The agent's arguments are the driver, the host's id and the host's name.
  def pack(data)
    "#{super}\n#{ARGV[2]}"
  end

  def note_contact(address, port)
    if listens?(address, port)
      FileUtils.rm_f(NOTE)
    elsif !File.exist?(NOTE)
      FileUtils.touch(NOTE)
    end
  rescue SystemCallError
    # Without the note, a restored front-end only waits longer.
    nil
  end

  def listens?(address, port)
    Socket.tcp(address, port, connect_timeout: CONNECT_SECONDS) { true }
  rescue StandardError
    false
  end
end

# The vendor's file adds its methods to this class.
class MonitorClient
  prepend OnepodAgent
end

# The probes do not need this file.
ENV['RUBYOPT'] = ENV['RUBYOPT'].to_s.sub(" -r#{__FILE__}", '')
