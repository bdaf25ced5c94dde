# frozen_string_literal: true

# Takes from the scheduler's choice the hosts and datastores on which another cloud's guest has a machine's id. The
# transfer driver would refuse them, and the machine would fail although another place is free.
module OnepodAvoidStrangers
  # Lines such as "7 HOSTS 2", from crates/onepod-guests/src/strangers.rs.
  LIST = '/run/onepod/taken-ids'

  # A request is XML in Base64, and ends with the places that oned has matched (7.0.2 to 7.4.0,
  # SchedulerManagerMatch.h).
  def self.narrow(request)
    return request unless File.size?(LIST)

    before, start, matches = request.unpack1('m').rpartition('<REQUIREMENTS>')
    File.foreach(LIST) do |line|
      machine, kind, place = line.split
      matches.sub!(%r{(<VM><ID>#{machine}</ID>(?:(?!</VM>).)*?<#{kind}>(?:<ID>\d+</ID>)*?)<ID>#{place}</ID>}, '\1')
    end
    [before + start + matches].pack('m0')
  end

  def place(id, request)
    super(id, OnepodAvoidStrangers.narrow(request))
  end

  def optimize(id, request)
    super(id, OnepodAvoidStrangers.narrow(request))
  end
end

OnepodWhenDefined.of('SchedulerDriver') { |driver| driver.prepend(OnepodAvoidStrangers) }
