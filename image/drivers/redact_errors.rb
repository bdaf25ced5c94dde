# frozen_string_literal: true

require_relative 'when_defined'

# Keeps the secrets of a backup datastore from tenants. When restic fails, the vendor's code reports its whole script,
# which exports them (7.4.0, restic.rb and tm_action.rb). oned copies that report to the log and the attribute ERROR
# of the VM or image.
module OnepodRedactErrors
  # The script does not escape quotes in a value, so the rest of the line goes.
  SECRET = /(?:RESTIC_PASSWORD|AWS_SECRET_ACCESS_KEY)=\K.*/.freeze

  private

  # A driver runs each script of the front-end through this method of LocalCommand.
  def execute
    output, errors, status = super
    [output, errors.b.gsub(SECRET, '(omitted)').force_encoding(errors.encoding), status]
  end
end

OnepodWhenDefined.of('LocalCommand') { |command| command.prepend(OnepodRedactErrors) }
