# frozen_string_literal: true

require_relative 'helper'
require_relative '../oneflow/service_rights'

# Has the shape of the vendor's errors.
module OpenNebula
  Error = Struct.new(:message, :errno)
  Error::EAUTHORIZATION = 0x200

  def self.error?(value) = value.is_a?(Error)
  singleton_class.alias_method :is_error?, :error?
end

# As whom a call of service 7 reaches oned. The service belongs to ben, who is user 2 in the groups 1 and 100.
class ServiceRightsTest < PodTest
  Client = Struct.new(:login, :oned) do
    def call(*request) = oned.call(login, *request)
  end

  each_case('service_rights.yaml') do |given|
    kind = given['call'][/\w+/]
    add(kind, 5, given['object']) if given['object']
    rights(given['login'], given.fetch('group', 1)).call(given['call'], 5)
    assert_equal [given['as'], given['call'], 5], @requests.last
  end

  def setup
    super
    add('user', 2, '<NAME>ben</NAME><GID>1</GID><GROUPS><ID>1</ID><ID>100</ID></GROUPS>')
    @requests = []
    @refused = []
  end

  def test_a_reader_does_not_get_the_rights_of_the_owner
    @refused << 'document.chmod'
    assert_includes rights('anna').call('vm.action', 'terminate', 5).message, 'refused'
    assert_equal ['anna'], @requests.map(&:first)
  end

  def test_nothing_is_sent_for_an_owner_who_cannot_be_read
    @outages = 1
    assert_includes rights(nil).call('template.update', 5).message, 'oned is gone'
    assert_empty @requests
  end

  def test_only_a_refusal_that_ends_the_step_is_kept
    @refused.push('vn.delete', 'vm.action', 'template.info')
    step = rights(nil)
    step.call('vn.delete', 5)
    assert_nil step.refusal
    assert_equal step.call('vm.action', 'terminate', 5), step.refusal
    assert_throws(step) { step.call('template.info', 5) }
  end

  def test_a_new_network_names_its_service
    rights('ben').call('vn.reserve', 5)
    assert_equal ['ben', 'vn.update', 9, 'SERVICE_ID = 7', 1], @requests.last
  end

  # The pool's method.
  def client(login)
    Client.new(login, lambda do |*request|
      @requests << request
      @refused.include?(request[1]) ? OpenNebula::Error.new('refused', OpenNebula::Error::EAUTHORIZATION) : 9
    end)
  end

  private

  def rights(login, group = 1)
    service = { 'ID' => '7', 'UID' => '2', 'UNAME' => 'ben', 'GID' => group.to_s }
    first = client(login || 'serveradmin')
    service.define_singleton_method(:client) { first }
    OnepodServiceRights.new(service, login, self)
  end
end
