#!/usr/bin/env zx
// Prints the user-data of a host that another tool creates, and writes its host key into the inventory.
import 'caravan/start'

const { cloudInit } = await import('caravan/commands/cloud-init')

await cloudInit()
