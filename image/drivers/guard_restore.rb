# frozen_string_literal: true

require_relative 'image_request'
require_relative 'when_defined'

# `onevm restore` asks the backup's driver directly, with the XML of the machine and of the backup between single
# quotes (7.0.2 to 7.4.0, tm/lib/datastore.rb). The driver reads only ids from it, so the text can do without them.
module OnepodGuardRestore
  def action(operation, xml = '')
    require 'rexml/document'
    OnepodForm.check_all(REXML::Document.new("<DATA>#{xml}</DATA>").root, OnepodImageRequest::BACKUP_FORMS)
    super(operation, xml.tr("'", '"'))
  end
end

OnepodWhenDefined.of('TransferManager::Datastore') { |datastore| datastore.prepend(OnepodGuardRestore) }
