# frozen_string_literal: true

require_relative 'api'
require_relative 'when_defined'

# A user with a server driver acts for any other user, so the driver of logins accepts only administrators as such.
module OnepodGuardServerLogins
  # oned chooses its way of authentication by the same prefix (7.0.2 to 7.4.0, UserPool.cc).
  SERVER_DRIVER = /\Aserver/.freeze
  # oneadmin and serveradmin. The services log in without a further call.
  BUILT_IN_USERS = %w[0 1].freeze
  # The login holds one of oned's few connections, and the lookup needs another. If it gets none in this time, the
  # previous answer decides, and the lookup continues for the next login.
  LOOKUP_SECONDS = 2

  @members = []
  @starting = Mutex.new

  class << self
    def administrator?(user_id)
      return true if BUILT_IN_USERS.include?(user_id)

      @starting.synchronize { @lookup&.alive? ? @lookup : @lookup = Thread.new { look_up } }.join(LOOKUP_SECONDS)
      @members.include?(user_id)
    end

    private

    def look_up
      @members = OnepodApi.info('group', 0).get_elements('USERS/ID').map(&:text)
    rescue StandardError => e
      warn "onepod cannot read the members of the group oneadmin: #{e.message}"
    end
  end

  # The driver passes the words of a request by the number of parameters, so the signature is the vendor's.
  def authN(request_id, user_id, driver, user, password, secret) # rubocop:disable Naming/MethodName, Metrics/ParameterLists
    return super if !SERVER_DRIVER.match?(driver) || OnepodGuardServerLogins.administrator?(user_id)

    send_message('AUTHENTICATE', 'FAILURE', request_id,
                 "The driver #{driver} is only for members of the group oneadmin. If this user may act for all " \
                 "others, run `oneuser addgroup #{user_id} oneadmin`.")
  end
end

OnepodWhenDefined.of('AuthDriver') { |driver| driver.prepend(OnepodGuardServerLogins) }
