import { ageText, type Column, type CommandEntry, command } from "@pi-controller/cli-kit";
import type { AuditRecord } from "@pi-controller/schema";
import {
  listApiTokens,
  listAuditRecords,
  listCertificates,
  listClientCertificates,
  listJoinTokens,
  listMeshAuditRecords,
  listOidcProviders,
  listPendingNodes,
  listSessions,
  listUsers,
  meshAuditWarnings,
  renewCertificate,
  userStateOf,
} from "../contract/index.ts";

const auditColumns: readonly Column<AuditRecord>[] = [
  { title: "Who", of: ({ actor }) => actor },
  { title: "Action", of: ({ action }) => action },
  { title: "Target", of: ({ target }) => target },
  { title: "Outcome", of: ({ outcome }) => outcome },
  { title: "Detail", isWide: true, of: ({ detail }) => detail },
];

export const tables: readonly CommandEntry[] = [
  command(listApiTokens, {
    rows: ({ items }) => items,
    columns: [
      { title: "Name", of: ({ name }) => name },
      { title: "User", of: ({ userName }) => userName },
      { title: "State", of: ({ state }) => state },
      { title: "Expires", of: ({ expiresAt }) => expiresAt },
      { title: "Id", of: ({ id }) => id },
    ],
  }),
  command(listJoinTokens, {
    rows: ({ items }) => items,
    columns: [
      { title: "Label", of: ({ label }) => label },
      {
        title: "Node labels",
        of: ({ labels }) =>
          labels &&
          Object.entries(labels)
            .map((pair) => pair.join("="))
            .join(","),
        isOptional: true,
      },
      { title: "By", of: ({ createdBy }) => createdBy },
      { title: "State", of: ({ state }) => state },
      { title: "Used", of: ({ used, uses }) => `${used} of ${uses}` },
      { title: "Expires", of: ({ expiresAt }) => expiresAt },
      { title: "Id", of: ({ id }) => id },
    ],
  }),
  command(listClientCertificates, {
    rows: ({ items }) => items,
    columns: [
      { title: "Name", of: ({ name }) => name },
      { title: "User", of: ({ userName }) => userName },
      { title: "State", of: ({ state }) => state },
      { title: "Expires", of: ({ expiresAt }) => expiresAt },
      { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
    ],
  }),
  command(listSessions, {
    rows: ({ items }) => items,
    columns: [
      { title: "Id", of: ({ id }) => id },
      { title: "User", of: ({ userName }) => userName },
      { title: "Node", of: ({ node }) => node },
      { title: "Address", of: ({ address }) => address },
      { title: "Last used", of: ({ lastUsedAt }) => ageText(lastUsedAt) },
      { title: "Browser", of: ({ userAgent }) => userAgent },
    ],
  }),
  command([listCertificates, renewCertificate], {
    rows: ({ items }) => items,
    columns: [
      { title: "Kind", of: ({ kind }) => kind },
      { title: "Node", of: ({ node }) => node },
      { title: "Expires", of: ({ notAfter }) => notAfter },
      { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
      { title: "Fingerprint by name", isOptional: true, of: ({ fingerprintByName }) => fingerprintByName },
    ],
    note: ({ waiting }) =>
      waiting.length === 0 ? null : `Waiting for an admin's password: ${waiting.join(", ")}`,
  }),
  command(listUsers, {
    rows: ({ items }) => items,
    columns: [
      { title: "Name", of: ({ name }) => name },
      { title: "Called", of: ({ displayName }) => displayName },
      { title: "Roles", of: ({ roles }) => roles.join(", ") },
      { title: "State", of: userStateOf },
      {
        title: "Second factor",
        isOptional: true,
        of: ({ secondFactor }) => secondFactor && `on, ${secondFactor.recoveryCodesLeft} recovery codes`,
      },
      { title: "Id", isWide: true, of: ({ id }) => id },
    ],
  }),
  command(listOidcProviders, {
    rows: ({ items }) => items,
    columns: [
      { title: "Issuer", of: ({ issuer }) => issuer },
      { title: "Client", of: ({ clientId }) => clientId },
      { title: "State", of: ({ state }) => state },
      { title: "Changed", of: ({ updatedAt }) => ageText(updatedAt) },
      { title: "Id", of: ({ id }) => id },
    ],
  }),
  command(listPendingNodes, {
    rows: ({ items }) => items,
    columns: [
      { title: "Name", of: ({ name }) => name },
      { title: "Fingerprint", of: ({ fingerprint }) => fingerprint },
      { title: "Found", of: ({ foundAt }) => ageText(foundAt) },
      { title: "Id", of: ({ id }) => id },
      { title: "Problem", of: ({ problem }) => problem },
    ],
  }),
  command(listAuditRecords, {
    rows: ({ items }) => items.toReversed(),
    columns: [{ title: "Time", of: ({ at }) => at }, ...auditColumns],
  }),
  command(listMeshAuditRecords, {
    rows: ({ items }) => items.toReversed(),
    columns: [
      { title: "Time", of: ({ at }) => at },
      { title: "Node", of: ({ node }) => node },
      ...auditColumns,
    ],
    note: (page) => meshAuditWarnings(page).join(" ") || null,
  }),
];
