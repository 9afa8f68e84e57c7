import {
  listApiTokens,
  listAuditRecords,
  listCertificates,
  listClientCertificates,
  listJoinTokens,
  listPendingNodes,
  listSessions,
  listUsers,
  renewCertificate,
} from "@pi-controller/access/contract";
import { ageText } from "./cells.ts";
import { type Table, table } from "./table-definition.ts";

/** Users, credentials, certificates and the audit log. */
export const accessTables: readonly (readonly [string, Table])[] = [
  table(listApiTokens, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "User", of: ({ userName }) => userName },
    { title: "State", of: ({ state }) => state },
    { title: "Expires", of: ({ expiresAt }) => expiresAt },
    { title: "Id", of: ({ id }) => id },
  ]),
  table(listJoinTokens, ({ items }) => items, [
    { title: "Label", of: ({ label }) => label },
    { title: "By", of: ({ createdBy }) => createdBy },
    { title: "State", of: ({ state }) => state },
    { title: "Used", of: ({ used, uses }) => `${used} of ${uses}` },
    { title: "Expires", of: ({ expiresAt }) => expiresAt },
    { title: "Id", of: ({ id }) => id },
  ]),
  table(listClientCertificates, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "User", of: ({ userName }) => userName },
    { title: "State", of: ({ state }) => state },
    { title: "Expires", of: ({ expiresAt }) => expiresAt },
    { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
  ]),
  table(listSessions, ({ items }) => items, [
    { title: "Id", of: ({ id }) => id },
    { title: "User", of: ({ userName }) => userName },
    { title: "Node", of: ({ node }) => node },
    { title: "Address", of: ({ address }) => address },
    { title: "Last used", of: ({ lastUsedAt }) => ageText(lastUsedAt) },
    { title: "Browser", of: ({ userAgent }) => userAgent },
  ]),
  ...[listCertificates, renewCertificate].map((command) =>
    table(
      command,
      ({ items }) => items,
      [
        { title: "Kind", of: ({ kind }) => kind },
        { title: "Node", of: ({ node }) => node },
        { title: "Expires", of: ({ notAfter }) => notAfter },
        { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
      ],
      {
        note: ({ waiting }) =>
          waiting.length === 0 ? null : `Waiting for an admin's password: ${waiting.join(", ")}`,
      },
    ),
  ),
  table(listUsers, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "Called", of: ({ displayName }) => displayName },
    { title: "Roles", of: ({ roles }) => roles.join(", ") },
    { title: "State", of: ({ disabled }) => (disabled ? "disabled" : "active") },
    { title: "Id", isWide: true, of: ({ id }) => id },
  ]),
  table(listPendingNodes, ({ items }) => items, [
    { title: "Name", of: ({ name }) => name },
    { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
    { title: "Found", of: ({ foundAt }) => ageText(foundAt) },
    { title: "Id", of: ({ id }) => id },
    { title: "Problem", of: ({ problem }) => problem },
  ]),
  table(listAuditRecords, ({ items }) => items.toReversed(), [
    { title: "Time", of: ({ at }) => at },
    { title: "Who", of: ({ actor }) => actor },
    { title: "Action", of: ({ action }) => action },
    { title: "Target", of: ({ target }) => target },
    { title: "Outcome", of: ({ outcome }) => outcome },
    { title: "Detail", isWide: true, of: ({ detail }) => detail },
  ]),
];
