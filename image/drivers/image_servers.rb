# frozen_string_literal: true

require 'ipaddr'
require 'socket'

# The servers from which a tenant may download: those with public addresses, and the mirrors of ONEPOD_IMAGE_MIRRORS.
class OnepodImageServers
  # One host name or network on each line; crates/onepod-render/src/protected.rs writes it.
  MIRRORS = '/run/onepod/image-mirrors'
  # No pod knows the networks of its cluster, so all that the internet does not route count. 34.118.224.0/20 has GKE's
  # Services, 168.63.129.16 is Azure's platform, and 2001::/32 and 2002::/16 are tunnels to any IPv4 address.
  INTERNAL = %w[0.0.0.0/8 10.0.0.0/8 34.118.224.0/20 100.64.0.0/10 127.0.0.0/8 168.63.129.16 169.254.0.0/16
                172.16.0.0/12 192.0.0.0/24 192.168.0.0/16 198.18.0.0/15 224.0.0.0/3 2001::/32 2002::/16]
             .map { |block| IPAddr.new(block) }.freeze
  GLOBAL_IPV6 = IPAddr.new('2000::/3')
  # The last 32 bits of these are an IPv4 address: a mapped one, and one behind NAT64.
  WITH_IPV4 = %w[::ffff:0:0/96 64:ff9b::/96].map { |block| IPAddr.new(block) }.freeze
  IPV4_BITS = 0xffff_ffff

  def self.of_pod
    new(File.exist?(MIRRORS) ? File.read(MIRRORS).split : [], own_networks)
  end

  # A cluster can have public addresses, most often with IPv6.
  def self.own_networks
    Socket.getifaddrs.select { |interface| interface.addr&.ip? && interface.netmask }.map do |interface|
      IPAddr.new(interface.addr.ip_address[/[^%]+/]).mask(interface.netmask.ip_address)
    end
  end

  def initialize(mirrors, own_networks)
    networks, names = mirrors.partition { |mirror| mirror.match?(%r{[:/]|\A[\d.]+\z}) }
    @names = names.map { |name| name.downcase.chomp('.') }
    @mirrors = networks.map { |network| IPAddr.new(network) }
    @internal = INTERNAL + own_networks
  end

  # Whether `host`, as a URL names it, may be reached at this address.
  def admit?(host, address)
    address = plain(IPAddr.new(address))
    return true if @names.include?(host.downcase.chomp('.')) || within?(@mirrors, address)

    !within?(@internal, address) && (address.ipv4? || GLOBAL_IPV6.include?(address))
  end

  private

  def plain(address)
    within?(WITH_IPV4, address) ? IPAddr.new(address.to_i & IPV4_BITS, Socket::AF_INET) : address
  end

  def within?(networks, address)
    networks.any? { |network| network.family == address.family && network.include?(address) }
  end
end
