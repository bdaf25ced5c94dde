#!/usr/bin/ruby
# frozen_string_literal: true

# An alias of this command.
exec 'onepod', 'host', 'check-fencing'
