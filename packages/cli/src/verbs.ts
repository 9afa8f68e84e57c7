/**
 * The verb that people see for a procedure whose own name predates the rule of one verb for one meaning. The procedure's own
 * verb stays valid as a hidden alias.
 */
export const preferredVerbs: ReadonlyMap<string, string> = new Map([
  ["backups.add-target", "create-target"],
  ["backups.remove-target", "delete-target"],
  ["backups.schedule", "set-schedule"],
  ["client-certificates.issue", "create"],
  ["clusters.pins", "list-pins"],
  ["firewall.remove", "delete"],
  ["mesh-address.remove", "delete"],
  ["nodes.interfaces", "list-interfaces"],
  ["nodes.register", "create"],
  ["nodes.remove", "delete"],
  ["pin-quotas.remove", "delete"],
  ["pins.clear-stop-of-all", "clear-stop-all"],
  ["pins.show", "header"],
  ["pins.write", "set"],
  ["pins.write-batch", "set-batch"],
  ["roles.put", "set"],
  ["roles.remove", "delete"],
  ["sessions.end", "revoke"],
  ["terminal-logins.find", "get"],
  ["users.remove", "delete"],
]);

/** Verbs that people know from other tools. Each applies where a noun has no verb of that name. */
export const synonyms: ReadonlyMap<string, string> = new Map([
  ["add", "create"],
  ["describe", "get"],
  ["edit", "update"],
  ["get", "list"],
  ["inspect", "get"],
  ["ls", "list"],
  ["reboot", "restart"],
  ["remove", "delete"],
  ["rm", "delete"],
  ["show", "get"],
  ["view", "get"],
]);
