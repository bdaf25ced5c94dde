#!/usr/bin/ruby
# frozen_string_literal: true

# An alias of this command for the vendor's host_error.rb. The hook onepod-fencing runs it by the link fence_host.sh.
require_relative '../api'

options = $PROGRAM_NAME == "#{__dir__}/fence_host.sh" ? ['--unless-replaced'] : []
exec 'onepod', 'host', 'fence', *options, '--', OnepodApi.parse($stdin.read.unpack1('m')).text('NAME')
