import { contextFlag, outputFlag } from "@pi-controller/cli-kit";

const yes = { short: "y", help: "Do not ask for confirmation" } as const;
const noWait = { help: "Do not wait for the operation to end" } as const;

export const planFlags = {
  file: {
    value: "FILE",
    short: "f",
    multiple: true,
    help: "A Compose file; several are merged in their order",
  },
  name: { value: "NAME", help: "The app's name (default: the Compose file's name, or else its folder's)" },
  profile: { value: "NAME", multiple: true, help: "Enable a Compose profile" },
  "no-profiles": { help: "Disable the profiles that were enabled before" },
  "keep-file": {
    value: "PATH",
    multiple: true,
    help: "Keep the app's version of a file, even if you have changed yours",
  },
  overwrite: { help: "Replace files even if they were changed on the Apps page or from another folder" },
  node: { value: "NODE", help: "Run on this node (default: where it fits)" },
  labels: { value: "KEY=VALUE", short: "l", multiple: true, help: "Run on each node that has these labels" },
  web: {
    value: "SERVICE:PORT|none",
    help: "What NAME.local leads to; put https:// in front if that port uses HTTPS (default: the likeliest web port)",
  },
  domain: { value: "HOST|none", help: "Your own host name for the app, besides NAME.local" },
  certificate: { value: "FILE", help: "The domain's certificate chain, in PEM format" },
  key: { value: "FILE", help: "The certificate's private key, in PEM format" },
  "backup-node": {
    value: "NODE",
    help: "The node that stores the backups, instead of the mesh's backup target",
  },
  "backup-target": {
    value: "TARGET|none|default",
    help: "Store the backups on this backup target, or on none (default: the mesh's)",
  },
  "backup-every": { value: "DURATION", help: "The time between backups, in whole hours (default: 24h)" },
  "backup-keep": { value: "N", help: "How many daily backups to keep (default: 14)" },
  "no-backups": { help: "Turn backups off" },
  mount: {
    value: "SOURCE=USES",
    multiple: true,
    help: "When to copy a mount: any of backup,rollback,move, or else all, leave or default",
  },
  "no-save-data": {
    help: "Do not copy the data first; a rollback then brings back only the files and images",
  },
  "wait-seconds": { value: "N", help: "How long the app may take to become healthy (default: 300)" },
  output: outputFlag,
  context: contextFlag,
} as const;

export const upFlags = {
  ...planFlags,
  "dry-run": { help: "Show the plan, and change nothing" },
  yes: { ...yes, help: "Deploy without showing the plan or asking anything" },
  "no-wait": noWait,
} as const;

const changeFlags = {
  "wait-seconds": upFlags["wait-seconds"],
  "dry-run": upFlags["dry-run"],
  yes: upFlags.yes,
  "no-wait": noWait,
  output: outputFlag,
  context: contextFlag,
} as const;

export const variableFlags = {
  "env-file": { value: "PATH", help: "The app's file to change (default: the one that has the variable)" },
  "no-save-data": upFlags["no-save-data"],
  ...changeFlags,
} as const;

export const adoptFlags = {
  name: { value: "NAME", help: "The app's name (default: the project's)" },
  profile: upFlags.profile,
  web: upFlags.web,
  mount: upFlags.mount,
  "backup-node": upFlags["backup-node"],
  "backup-target": upFlags["backup-target"],
  "no-backups": upFlags["no-backups"],
  ...changeFlags,
} as const;

export const filesFlags = {
  overwrite: { help: "Replace files that already exist in the folder" },
  output: { ...outputFlag, help: "Print the files for programs, instead of saving them" },
  context: contextFlag,
} as const;

export const logsFlags = {
  follow: { short: "f", help: "Keep printing new lines" },
  service: { value: "NAME", help: "Only this service" },
  node: { value: "NODE", help: "Only this node, for an app that runs on several" },
  since: { value: "TIME", help: "Only lines from this time on, such as 2h or yesterday" },
  limit: { value: "N", short: "n", help: "Start with the newest N lines (default: 200, at most 1000)" },
  timestamps: { short: "t", help: "Show the time of each line" },
  output: { value: "json", short: "o", choices: ["json"], help: "Print one JSON object for each line" },
  context: contextFlag,
} as const;

export const restoreFlags = {
  backup: { value: "ID", help: "The backup to restore (default: the newest)" },
  kept: { value: "ID", help: "Use data that the node has set aside, instead of a backup" },
  target: { value: "TARGET", help: "The backup target to look in, if the mesh no longer knows the backup" },
  keeper: { value: "NODE", help: "The only node that gets the kit's key (default: one that has the target)" },
  kit: {
    value: "FILE",
    help: "File with the emergency kit's key, if no node has the backup's password; - for standard input",
  },
  password: { help: "Ask for your password instead of --kit, if the mesh had no kit" },
  "without-host-data": {
    help: "Go ahead although the app mounts host folders or external volumes, which are not restored",
  },
  yes,
  "no-wait": noWait,
  output: outputFlag,
  context: contextFlag,
} as const;
