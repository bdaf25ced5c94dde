# frozen_string_literal: true

# What the guards ask oned. The vendor's own client would add its whole library to each lasting driver.
module OnepodApi
  ENDPOINT = 'http://127.0.0.1:2633/RPC2'
  # oned's answer waits while the database proxy holds statements.
  TIMEOUT_SECONDS = 300
  # oned's error code for an object that does not exist.
  NO_EXISTS = 0x400

  # The object's XML element, or nil if there is no such object.
  def self.info(kind, id)
    document("one.#{kind}.info", Integer(id))
  end

  def self.templates
    document('one.templatepool.info', -2, -1, -1).elements.to_a
  end

  # Changes only the database of this zone.
  def self.sql(statement)
    call('one.system.sql', statement, false)
  end

  def self.document(method, *arguments)
    require 'rexml/document'
    call(method, *arguments)&.then { |answer| REXML::Document.new(answer).root }
  end

  def self.call(method, *arguments)
    require 'xmlrpc/client'
    login = File.read(ENV.fetch('ONE_AUTH', '/var/lib/one/.one/one_auth'), encoding: 'UTF-8').strip
    client = XMLRPC::Client.new2(ENDPOINT, nil, TIMEOUT_SECONDS)
    # Unlike `call`, this closes its connection. oned serves only a few at a time.
    is_granted, answer, code = client.call_async(method, login, *arguments)
    return answer if is_granted

    raise answer unless code == NO_EXISTS
  end

  # Whether the object's owner is in the group oneadmin. An object outlives a deleted owner.
  def self.of_administrator?(object)
    owner = object&.text('UID') or return false
    return true if owner == '0'

    user = info('user', owner) or return false
    user.get_elements('GROUPS/ID').any? { |group| group.text == '0' }
  end
end
