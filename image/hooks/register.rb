#!/usr/bin/ruby
# frozen_string_literal: true

# Creates the hook for failed hosts. An existing one keeps its administrator's changes.
require_relative '../api'

NAME = 'onepod-fencing'
exit if OnepodApi.pool('hook', -2, -1, -1).any? { |hook| hook.text('NAME') == NAME }

# host_error.rb runs the fence_host.sh beside it, so the link in this folder leaves a user's own script alone.
OnepodApi.call('one.hook.allocate', <<~TEMPLATE)
  NAME = #{NAME}
  TYPE = state
  RESOURCE = HOST
  STATE = ERROR
  COMMAND = #{__dir__}/host_error.rb
  ARGUMENTS = "$TEMPLATE --migrate --pause 2"
  ARGUMENTS_STDIN = yes
TEMPLATE
