# frozen_string_literal: true

require_relative 'helper'
require_relative '../drivers/guard_server_logins'
require_relative '../drivers/guard_server_tokens'

# Accepts every login that reaches it.
class AuthDriver
  def authN(*) = 'accepted' # rubocop:disable Naming/MethodName -- the vendor's name
  def send_message(*words) = words.join(' ')
end

module OpenNebula
  # Its tokens are not encrypted, and it has a message for each error.
  class ServerCipherAuth
    def authenticate(_user, _password, token)
      decrypt(token).end_with?(':0') ? 'expired' : true
    rescue StandardError => e
      e.inspect
    end

    def decrypt(token) = token.b
  end
end

# Who may act for other users.
class LoginsTest < PodTest
  def test_a_server_driver_is_only_for_administrators
    add('group', 0, '<USERS><ID>4</ID></USERS>')
    assert_equal(%w[accepted] * 3, [login(1), login(4), login(2, 'ldap')])
    %w[server_cipher server_x509 server_own].each { |driver| assert_includes login(2, driver), 'FAILURE' }
    add('group', 0, '<USERS><ID>2</ID></USERS>')
    assert_equal 'accepted', login(2)
    assert_includes login(4), 'oneuser addgroup 4 oneadmin'
  end

  def test_a_busy_oned_does_not_hold_logins
    add('group', 0, '<USERS><ID>4</ID></USERS>')
    login(4)
    replace(OnepodGuardServerLogins, :LOOKUP_SECONDS, 0)
    answers = Queue.new
    OnepodApi.stub(:info, ->(*) { answers.pop }) { assert_equal(%w[accepted accepted], [login(4), login(1)]) }
  ensure
    replace(OnepodGuardServerLogins, :LOOKUP_SECONDS, 60)
    OnepodGuardServerLogins.instance_variable_get(:@lookup).kill.join
  end

  def test_only_well_formed_tokens_are_accepted
    %w[serveradmin:anna:17 portal:jürgen@example.org:100:17 serveradmin:CN=a%20b:-1:17].each do |token|
      assert_equal true, authenticate(token), token
    end
    malformed = ['a:17', 'a::17', 'a:b:17x', "a:b:17\n", 'a:b c:17', "a:\x01:17", "a:\xFF:17", 'a:b:c:17', 'a:b:1:2:17']
    assert_equal [OnepodGuardServerTokens::REFUSAL], [*malformed, 'a:b:0'].map { |token| authenticate(token) }.uniq
  end

  private

  def login(user_id, driver = 'server_cipher') = AuthDriver.new.authN('7', user_id.to_s, driver, 'portal', '-', '')
  def authenticate(token) = OpenNebula::ServerCipherAuth.new.authenticate('a', '', token)
end
