/**
 * Where commands stand in the help, by their first word. A further subcommand of a known word needs no entry, and an unknown word is listed
 * under "Other".
 */
export const helpGroups: ReadonlyMap<string, readonly string[]> = new Map([
  [
    "Everyday commands",
    ["init", "join", "doctor", "status", "kubeconfig", "ui", "apply", "get", "describe", "logs", "exec", "delete"],
  ],
  [
    "Resources and programs",
    ["compose", "list", "watch", "systemctl", "manifest", "lease", "address", "network-policy"],
  ],
  ["Data", ["df", "backup", "snapshot", "volume", "image", "content"]],
  [
    "The cluster",
    [
      "apps",
      "health",
      "wait",
      "network",
      "what-if",
      "risk",
      "incidents",
      "notify",
      "reboot",
      "node",
      "token",
      "formation",
      "strategy",
      "duty",
    ],
  ],
  ["This node", ["up", "config", "reload", "call", "service", "leave", "identity", "key"]],
  ["Security", ["https", "credential", "encryption", "audit", "chain", "operator"]],
  ["Repair", ["recover", "wal", "reset"]],
  ["Other", ["completion", "version"]],
]);

/** The one line of a word that has subcommands. Without an entry, the help lists their names. */
export const familySummaries: ReadonlyMap<string, string> = new Map([
  ["address", "set and list floating addresses"],
  ["apps", "list the apps, and whether each answers; show or mute one"],
  ["audit", "show who called what, and verify the log"],
  ["backup", "configure, create, verify and restore backups"],
  ["chain", "show, export and verify the signed history of role changes"],
  ["compose", "run an app from its Compose file"],
  ["config", "show and validate settings"],
  ["content", "store and fetch files by their hash"],
  ["credential", "create, revoke and rotate users' tokens and certificates"],
  ["duty", "list the duties of masters"],
  ["encryption", "show, rotate and import the keys that encrypt Secrets"],
  ["formation", "show and change the roles of nodes"],
  ["https", "get and renew the certificates of Ingresses"],
  ["image", "import, list and remove container images"],
  ["key", "create or rotate the node's key"],
  ["lease", "grant, renew and revoke leases"],
  ["network", "check the paths between the machines"],
  ["network-policy", "enforce or pause NetworkPolicies"],
  ["node", "remove or restrict nodes"],
  ["notify", "add, list, remove and test the targets of notifications"],
  ["operator", "manage the keys that approve role changes"],
  ["reboot", "reboot machines in turn, now or in a window"],
  ["service", "install, upgrade or remove the systemd service"],
  ["snapshot", "save and restore all resources"],
  ["strategy", "show or change the timings and the number of voters"],
  ["token", "create, list and revoke join tokens"],
  ["volume", "list, move and roll back volumes, and manage their standby copies"],
  ["wal", "inspect and repair the write-ahead log of a stopped node"],
]);
