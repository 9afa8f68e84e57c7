// The objects whose names the API accepts in place of their ids. Jobs and replacements look up names themselves.
import type { Acting, SecurityUseCases } from "@pi-controller/access";
import {
  issueClientCertificate,
  listApiTokens,
  listClientCertificates,
  revokeOidcProvider,
  tokenFields,
  userIdSchema,
} from "@pi-controller/access/contract";
import { backupPolicySchema, restoreApp } from "@pi-controller/apps/contract";
import { setDataBackupPolicy } from "@pi-controller/deployments/contract";
import { reservationIdSchema } from "@pi-controller/hardware/schemas";
import type { NamedFilter, NamedKind } from "@pi-controller/http";
import type { ProcedureDefinition } from "@pi-controller/procedures";
import type { Roster } from "@pi-controller/roster";
import { nodeIdSchema, sha256Schema, ulidSchema } from "@pi-controller/schema";
import { type Removal, removalSchema } from "@pi-controller/signatures/contract";
import type { EventLog } from "@pi-controller/telemetry";
import type { Trust } from "@pi-controller/trust";
import type { MemberPorts } from "./feature-ports.ts";

interface Components {
  readonly ports: Pick<MemberPorts, "backupTargetsAt" | "reservationsNamed">;
  readonly roster: Pick<Roster, "idsOf">;
  readonly security: SecurityUseCases;
  readonly trust: Pick<Trust, "view">;
}

interface FilterComponents extends Pick<Components, "security"> {
  readonly eventLog: Pick<EventLog, "query">;
  readonly ports: Pick<MemberPorts, "deviceReferences" | "hasCluster" | "hasDevice">;
}

/** `nodeIdSchema` also accepts most names, so this leaves out the two forms that real ids have. */
const NODE_NAME = /^(?!12D3KooW\w{44}$|manual-[0-9a-f-]{36}$)[A-Za-z0-9-]{1,128}$/;
const USER_NAME = /^(?!user-[a-z0-9]{16}$)[a-z][a-z0-9._-]{0,31}$/;
const RESERVATION_NAME = /^(?![0-9a-f]{8}-[0-9A-Z]{26}$).{1,63}$/;
const URL_NAME = /^https?:\/\/.{1,1024}$/;
const PLACE = /^(?![0-9A-Z]{26}$).{1,1024}$/;
/** Short enough that an error does not repeat a token that was pasted by mistake. */
const LABEL = /^.{1,64}$/;

export function namedKinds(components: Components): readonly NamedKind[] {
  const { roster, security, trust } = components;
  const node: NamedKind = {
    noun: "node",
    schemas: [nodeIdSchema],
    isName: (text) => NODE_NAME.test(text),
    idsOf: (name) => roster.idsOf(name),
  };
  const pendingNode: NamedKind = {
    ...node,
    noun: "pending node",
    under: "/api/v2/pending-nodes/",
    idsOf: (name) => idsNamed(name, security.enrolment.pending()),
  };
  const user: NamedKind = {
    noun: "user",
    schemas: [userIdSchema, issueClientCertificate.input.shape.userId],
    isName: (text) => USER_NAME.test(text),
    idsOf: (name) => [...trust.view.users].flatMap(([id, each]) => (each.name === name ? id : [])),
  };
  const provider: NamedKind = {
    noun: "OpenID provider",
    schemas: [revokeOidcProvider.input.shape.id],
    isName: (text) => URL_NAME.test(text),
    // Revoking one entry of an issuer revokes them all.
    idsOf: (name) =>
      security.oidcProviders
        .list()
        .flatMap((each) => (each.issuer === name && isNotRevoked(each) ? each.id : []))
        .slice(0, 1),
  };
  const [apiToken, ...otherCredentials] = credentials(components);
  return [
    pendingNode,
    node,
    user,
    provider,
    apiToken,
    ...otherCredentials,
    reservations(components),
    removed(components, { "api-token": apiToken, node, user, "user-change": user }),
    ...backupTargets(components),
  ];
}

export function namedFilters({ eventLog, ports, security }: FilterComponents): readonly NamedFilter[] {
  const maySee = ({ principal }: Acting, resource: string, name: string) =>
    (["get", "list"] as const).some((verb) => !security.authorize(principal, { verb, resource, name }));
  async function hasEvents(cluster: string, cursor?: string): Promise<boolean> {
    const { items, nextCursor } = await eventLog.query({ cluster }, { limit: 1, cursor });
    return items.length > 0 || (nextCursor !== null && hasEvents(cluster, nextCursor));
  }
  return [
    {
      path: "/api/v2/rules",
      field: "device",
      isKnown(name, by) {
        const id = ports.deviceReferences.idOf("devices", name);
        return maySee(by, "devices", id) && ports.hasDevice(id);
      },
    },
    {
      path: "/api/v2/events",
      field: "cluster",
      isKnown: (name, by) => (maySee(by, "clusters", name) && ports.hasCluster(name)) || hasEvents(name),
    },
  ];
}

/** Anybody may ask for the plan of a removal, so the name of another user or of a node needs the right to list those. */
function removed(
  { security }: Components,
  kinds: Readonly<Partial<Record<Removal["kind"], NamedKind>>>,
): NamedKind {
  const kindOf = (given: Readonly<Record<string, unknown>>) =>
    removalSchema.shape.kind.safeParse(given["kind"]).data;
  return {
    noun: "user, API token or node",
    schemas: [removalSchema.shape.id],
    isName(text, given) {
      const kind = kindOf(given);
      return kind !== undefined && kinds[kind]?.isName(text, given) === true;
    },
    idsOf(name, by, right, given) {
      const kind = kindOf(given) ?? "node";
      const mayList =
        kind === "api-token" || !security.authorize(by.principal, { verb: "list", resource: `${kind}s` });
      return (kinds[kind]?.idsOf(name, by, right, given) ?? []).filter(
        (id) => mayList || id === by.principal.userId,
      );
    },
  };
}

/** A target's name is its folder or address. Several nodes can have the same folder, so one in the path narrows the search. */
function backupTargets({ ports, roster, security }: Components): readonly NamedKind[] {
  const inBody: NamedKind = {
    noun: "backup target",
    schemas: [
      backupPolicySchema.shape.target.unwrap(),
      restoreApp.input.shape.target.unwrap(),
      setDataBackupPolicy.input.shape.target.unwrap().unwrap(),
    ],
    isName: (text) => PLACE.test(text),
    idsOf: (name, { principal }) =>
      security.authorize(principal, { verb: "list", resource: "backups" })
        ? []
        : ports.backupTargetsAt(name).map(({ id }) => id),
  };
  const inPath: NamedKind = {
    ...inBody,
    schemas: [ulidSchema],
    under: "/api/v2/nodes/{node}/backup-targets/",
    idsOf(name, _by, _right, { node }) {
      const nodes = [node, ...roster.idsOf(String(node))];
      return ports.backupTargetsAt(name).flatMap((target) => (nodes.includes(target.node) ? target.id : []));
    },
  };
  return [inBody, inPath];
}

function reservations({ ports, security }: Components): NamedKind {
  return {
    noun: "reservation",
    schemas: [reservationIdSchema],
    isName: (text) => RESERVATION_NAME.test(text),
    idsOf(name, { principal }, right) {
      const verbs = typeof right === "string" ? [] : [right.verb, "list" as const];
      const mayKnow = ({ id, namespace }: { readonly id: string; readonly namespace: string }) =>
        verbs.some((verb) => !security.authorize(principal, { verb, resource: "gpio", namespace, name: id }));
      return ports
        .reservationsNamed(name)
        .filter(mayKnow)
        .map(({ id }) => id);
    },
  };
}

/** A name can look like the id of a token, so only ids that exist count as such. */
function credentials({ security, trust }: Components): readonly [apiToken: NamedKind, ...NamedKind[]] {
  const { apiTokens, certificates, enrolment } = security;
  /** Searches other users' credentials only if the caller has none of that name, and may list them. */
  function ownOrAll(by: Acting, list: ProcedureDefinition, search: (all: boolean) => readonly string[]) {
    const own = search(false);
    const mayListAll = list.allUsersRight && !security.authorize(by.principal, list.allUsersRight);
    return own.length === 0 && mayListAll ? search(true) : own;
  }
  return [
    {
      noun: "API token",
      schemas: [tokenFields.id],
      under: "/api/v2/api-tokens/",
      isName: (text) => LABEL.test(text) && !trust.view.apiTokens.has(text),
      idsOf: (name, by) =>
        ownOrAll(by, listApiTokens, (all) => idsNamed(name, apiTokens.list(by, all).filter(isNotRevoked))),
    },
    {
      noun: "join token",
      schemas: [tokenFields.id],
      under: "/api/v2/join-tokens/",
      isName: (text) => LABEL.test(text) && !trust.view.joinTokens.has(text),
      idsOf: (name) =>
        enrolment
          .joinTokens()
          .flatMap((token) => (token.label === name && isNotRevoked(token) ? token.id : [])),
    },
    {
      noun: "client certificate",
      schemas: [sha256Schema],
      under: "/api/v2/client-certificates/",
      isName: (text) => LABEL.test(text) && !sha256Schema.safeParse(text).success,
      idsOf: (name, by) =>
        ownOrAll(by, listClientCertificates, (all) =>
          certificates
            .clientCertificates(by, all)
            .flatMap((each) => (each.name === name && isNotRevoked(each) ? each.fingerprint : [])),
        ),
    },
  ];
}

function idsNamed(name: string, all: readonly { readonly id: string; readonly name: unknown }[]): string[] {
  return all.flatMap((each) => (each.name === name ? each.id : []));
}

function isNotRevoked({ state }: { readonly state: string }): boolean {
  return state !== "revoked";
}
