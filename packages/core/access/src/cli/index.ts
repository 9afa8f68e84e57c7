import { command, type FeatureCli } from "@pi-controller/cli-kit";
import {
  approveNode,
  approveNodeWithLogin,
  approveTerminalLogin,
  changePassword,
  createApiToken,
  createJoinToken,
  createUser,
  endSession,
  findTerminalLogin,
  issueClientCertificate,
  leaveMesh,
  listAuditRecords,
  listMeshAuditRecords,
  lookUpPendingNode,
  putRole,
  REPLACE_INSTEAD_OF_LEAVING,
  removeRole,
  removeUser,
  updateUser,
} from "../contract/index.ts";
import { catalogs } from "./catalogs.ts";
import { invitationCommands } from "./invitations.ts";
import { loginCommands } from "./logins.ts";
import { rootCommands } from "./root-certificate.ts";
import { enableCommand, secondFactorCommands } from "./second-factor.ts";
import { tables } from "./tables.ts";

export { isAboutCode, setUpSecondFactor, verifyCode, withCode } from "./second-factor.ts";

function approvedNote({ id, name }: { readonly id: string; readonly name: string }): string {
  const approved = `Approved. The node will join the mesh in a moment, as ${name}.`;
  // The roster appends the end of the id to a name that is taken.
  if (!name.endsWith(`-${id.slice(-5).toLowerCase()}`)) return approved;
  return `${approved} Another node has the name without the suffix. To take its place, run pictl nodes replace.`;
}

const PASSWORD_CHANGED =
  "Password changed. If the old one may have been stolen, run pictl account logins revoke-all --revoke-tokens --stolen, and review what was signed in your name with pictl security signatures list.";

export const cli: FeatureCli = {
  nouns: {
    "api-tokens": "account api-tokens",
    audit: "security audit",
    certificates: "security certificates",
    "client-certificates": "account client-certificates",
    "join-tokens": "nodes join-tokens",
    logins: "account logins",
    "oidc-providers": "users oidc-providers",
    "pending-nodes": "nodes pending",
    roles: "users roles",
    "root-certificate": "security root-certificate",
    "second-factor": "account second-factor",
  },
  hidden: [
    "account api-tokens log-out",
    "account second-factor begin",
    "account second-factor confirm",
    "inventory get",
    "session create-failover-pass",
    "session create-jwt",
    "session create-stop-pass",
    "sessions list",
    "terminal-logins approve",
    "terminal-logins get",
    "users list-names",
  ],
  catalogs,
  references: {
    "api-tokens id": "API token",
    "client-certificates fingerprint": "client certificate",
    "client-certificates user-id": "user",
    "join-tokens id": "join token",
    "oidc-providers id": "OpenID provider",
    "pending-nodes id": "pending node",
    "roles name": "role",
    "sessions id": "session",
  },
  customCommands: { "account second-factor enable": enableCommand },
  commands: [
    ...tables,
    ...loginCommands,
    ...invitationCommands,
    ...secondFactorCommands,
    ...rootCommands,
    command(changePassword, { name: "account change-password", emptyText: PASSWORD_CHANGED }),
    command(createApiToken, { example: "deploy 90d" }),
    command(listAuditRecords, {
      example: "--node kitchen --actor mona",
      newestPageOnly: true,
      emptyText: "There are no matching audit records",
    }),
    command(listMeshAuditRecords, {
      example: "--actor mona",
      newestPageOnly: true,
      emptyText: "There are no matching audit records",
    }),
    command(issueClientCertificate, {
      name: "account client-certificates create",
      example: "mona sensor --expires-in 365d --file request.yaml",
    }),
    command(createJoinToken, {
      example: "24h 5 --label garden -l room=shed",
      note: ({ label, labels }) =>
        label.includes("=") && labels === undefined
          ? `--label only names the token. To label its nodes, create one with -l ${label}.`
          : null,
    }),
    command(lookUpPendingNode, { example: "192.168.1.30" }),
    command(approveNode, {
      example: "porch ABCDE-FGHJK-MNPQR-STVWX",
      note: approvedNote,
    }),
    command(leaveMesh, { preview: async () => `${leaveMesh.summary}.\n${REPLACE_INSTEAD_OF_LEAVING}\n` }),
    command(approveNodeWithLogin, { example: "porch pi", note: approvedNote }),
    command(putRole, { name: "users roles set", example: "gardener get,list,resources=gpio" }),
    command(removeRole, { name: "users roles delete" }),
    command(endSession, { name: "account logins revoke" }),
    command(findTerminalLogin, { name: "terminal-logins get", example: "ABCD-EFGH" }),
    command(approveTerminalLogin, { example: "ABCD-EFGH" }),
    command(createUser, { example: "mona monitor" }),
    command(updateUser, { example: "mona --roles admin" }),
    command(removeUser, { name: "users delete" }),
  ],
};
