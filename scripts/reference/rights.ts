// The page of all resources, their verbs, and what the built-in roles may do with them.

import { manifests } from "../../packages/catalog/src/manifests.ts";
import { commandName, placeOf } from "../../packages/cli/src/commands.ts";
import { definitions } from "../../packages/client/src/procedures.ts";
import { type Access, type Verb, verbs } from "../../packages/core/schema/src/access.ts";
import { accessModelOf } from "../../packages/core/schema/src/manifest/access-model.ts";
import { rulesAllow } from "../../packages/core/schema/src/rights.ts";
import { RIGHTS as gatewayRights } from "../../packages/features/deployments/src/gateway/names.ts";
import { READ_JOB_CONTENTS, RUN_JOBS } from "../../packages/features/jobs/src/contract/jobs.ts";
import { code, codeList, page, section, table } from "./markdown.ts";
import { nameOf, plainRoutes, routeOf } from "./routes.ts";

const INTRODUCTION = `A right is a verb on a resource, such as \`update devices\`. A role or an API token has a list of them, in which \`*\` stands for all verbs or
all resources. [Who may do what](../concepts/rights.md) explains roles, and [Routes](routes.md) has the right of each route.`;

/** A right, and in Markdown something that needs it. */
type Use = readonly [right: Pick<Access, "resource" | "verb">, purpose: string];

/** The rights that handlers and streams check themselves, which no route definition shows. */
const CHECKED_BY_HANDLERS: readonly Use[] = [
  [RUN_JOBS, "running a command, script or container as a job"],
  [READ_JOB_CONTENTS, "reading a job's command, variables and output"],
  [{ verb: "get", resource: "job-directories" }, "listing the directories of other users' jobs"],
  [{ verb: "update", resource: "job-directories" }, "restoring jobs' directories from a backup"],
  [{ verb: "delete", resource: "job-directories" }, "deleting the directories of other users' jobs"],
  [gatewayRights.invoke, "calling an app's functions"],
  [gatewayRights.list, "listing an app's objects"],
  [gatewayRights.get, "reading an app's objects"],
  [gatewayRights.put, "writing an app's objects"],
  [gatewayRights.delete, "deleting an app's objects"],
  [{ verb: "watch", resource: "events" }, "following events on the WebSocket `/api/v2/events`"],
  [{ verb: "get", resource: "health" }, "seeing each check in the answer of `/healthz` and `/readyz`"],
];

export function rightsPage(): string {
  const { builtInRoles, resources } = accessModelOf(Object.values(manifests));
  const uses = [...usesByRoutes(), ...CHECKED_BY_HANDLERS];
  const purposesOf = (resource: string, verb: Verb): string[] => [
    ...new Set(
      uses.filter(([right]) => right.resource === resource && right.verb === verb).map(([, text]) => text),
    ),
  ];
  const verbsOf = (resource: string): Verb[] => verbs.filter((verb) => purposesOf(resource, verb).length > 0);
  const granted = (role: "automation" | "monitor" | "operator", resource: string): string => {
    const allowed = verbsOf(resource).filter((verb) =>
      rulesAllow(builtInRoles[role].rules, { verb, resource }),
    );
    if (allowed.length === 0) return "none";
    return allowed.length === verbsOf(resource).length ? "all" : codeList(allowed);
  };
  const sorted = resources.toSorted();
  const roleRows = Object.entries(builtInRoles).map(([name, { description }]) => [code(name), description]);
  const resourceRows = sorted.map((resource) => [
    code(resource),
    codeList(verbsOf(resource)),
    granted("operator", resource),
    granted("automation", resource),
    granted("monitor", resource),
  ]);
  const rightRows = sorted.flatMap((resource) =>
    verbsOf(resource).map((verb) => [code(`${verb} ${resource}`), purposesOf(resource, verb).join(", ")]),
  );
  return page(
    "Rights",
    INTRODUCTION,
    section("Built-in roles", table(["role", "description"], roleRows)),
    section(
      "Resources",
      "The verbs that have an effect on each resource, and which of them each built-in role has. `admin` has all of them.",
      table(["resource", "verbs", "operator", "automation", "monitor"], resourceRows),
    ),
    section(
      "What each right allows",
      "The web UI needs the same rights as the [commands](commands.md) that do the same.",
      table(["right", "needed for"], rightRows),
    ),
  );
}

function usesByRoutes(): Use[] {
  const commands = definitions.map((definition) => ({
    ...routeOf(definition),
    name: placeOf(definition.name).isHidden
      ? nameOf(routeOf(definition))
      : `pictl ${commandName(definition.name)}`,
  }));
  const others = plainRoutes().map((route) => ({ ...route, name: nameOf(route) }));
  return [...commands, ...others].flatMap(({ access, conditionalRights, fields, name }): Use[] => [
    ...(typeof access === "string" ? [] : [[access, code(name)] as const]),
    ...Object.entries(conditionalRights).map(
      ([field, right]): Use => [
        right,
        fields.includes(field) ? code(`${name} --${field}`) : `${code(name)} for other users`,
      ],
    ),
  ]);
}
