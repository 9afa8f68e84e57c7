import { command, type FeatureCli } from "@pi-controller/cli-kit";
import {
  acquireLock,
  getLock,
  type HeldLock,
  listLocks,
  listVoters,
  releaseLock,
  renewLock,
  resetVoters,
  revokeLock,
} from "../contract/index.ts";
import { MAX_WAIT_MS } from "../limits.ts";
import { lockCommand } from "./lock-command.ts";

const seconds = (durationMs: number): string => `${Math.ceil(durationMs / 1_000)}s`;
const lockColumns = [
  { title: "Name", of: ({ name }: HeldLock) => name },
  { title: "Holder", of: ({ holder }: HeldLock) => holder },
  { title: "Token", of: ({ token }: HeldLock) => token },
  { title: "Expires in", of: ({ expiresInMs }: HeldLock) => seconds(expiresInMs) },
  { title: "State", of: ({ isRevoked }: HeldLock) => (isRevoked ? "revoked" : "held") },
];

export const cli: FeatureCli = {
  nouns: { locks: "mesh locks" },
  customCommands: { "mesh locks run": lockCommand },
  commands: [
    command(listLocks, { rows: ({ items }) => items, columns: lockColumns, emptyText: "No locks are held" }),
    command([getLock, revokeLock], { example: "deploy", rows: (lock) => [lock], columns: lockColumns }),
    command(revokeLock, { note: ({ expiresInMs }) => `The lock will be free in ${seconds(expiresInMs)}.` }),
    command(acquireLock, { example: "deploy --ttl 1m", timeoutMs: 2 * MAX_WAIT_MS }),
    command(renewLock, { example: "deploy 9f86d081884c7d659a2feaa0c55ad015" }),
    command(releaseLock, { example: "deploy 9f86d081884c7d659a2feaa0c55ad015" }),
    command([listVoters, resetVoters], {
      rows: ({ items }) => items,
      columns: [
        { title: "Voter", of: ({ name }) => name },
        { title: "State", of: ({ state }) => state },
        { title: "Site", isOptional: true, of: ({ site }) => site },
      ],
      emptyText: "There are no voters yet",
      note: ({ summary }) => summary,
    }),
  ],
};
