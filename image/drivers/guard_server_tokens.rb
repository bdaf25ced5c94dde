# frozen_string_literal: true

require_relative 'when_defined'

# Makes the server drivers accept only a token that is well-formed as a whole, and answer all others alike.
module OnepodGuardServerTokens
  # What oned accepts as a user's name (7.0.2 to 7.4.0, PoolObjectSQL.cc and User.cc), without control characters.
  NAME = %r{[^[:cntrl:] &|:\\";/'\#{}$<>]{1,128}}.freeze
  # The server, the user, perhaps a group, and the end. OneFlow names the group -1 for a login token that has none.
  CONTENT = /\A#{NAME}:#{NAME}(:(-1|\d+))?:\d+\z/.freeze
  REFUSAL = 'The token is not valid, or has expired. Compare the secret and the clock of the client.'

  def authenticate(*)
    super == true || REFUSAL
  end

  private

  # The vendor's `authenticate` turns an error into a refusal.
  def decrypt(*)
    content = super.dup.force_encoding('UTF-8')
    content.valid_encoding? && CONTENT.match?(content) ? content.b : raise(ArgumentError, REFUSAL)
  end
end

%w[OpenNebula::ServerCipherAuth OpenNebula::ServerX509Auth].each do |name|
  OnepodWhenDefined.of(name) { |driver| driver.prepend(OnepodGuardServerTokens) }
end
