// Sends generated requests to every public route of a throw-away peer. Its network has nothing but loopback; see also sandbox.sh.
// Features: all
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { OpenApiDocument } from "../../packages/edges/http/src/openapi/document.ts";
import { createDemoHome } from "../../scripts/demo/home.ts";
import { repositoryRoot } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { type Host, isolatedHost } from "../support/namespaces.ts";
import { openApiFixtures, runWithTools } from "../support/openapi-tools.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { samples } from "../support/resource-samples.ts";

const SEED = process.env.SCHEMATHESIS_SEED ?? "96";
const EXAMPLES_PER_ROUTE = process.env.SCHEMATHESIS_EXAMPLES ?? "8";
const WITHIN_MS = 1_200_000;

/** Once one of these succeeds, there is no peer, or no valid login, for the other routes. */
const END_THE_RUN = [
  "apiTokensLogOut",
  "clockConfirm",
  "keysStart",
  "loginsRevokeAll",
  "meshLeave",
  "nodesDeprovision",
  "nodesRestart",
  "nodesRevoke",
  "powerRestart",
  "powerShutdown",
  "secondFactorRequire",
  "secondFactorRequirePatch",
  "sessionChangePassword",
];
/** The resources that the demo house lacks, by the procedures that save them. */
const MORE_OBJECTS = [
  "alerts.update-channel",
  "flags.set",
  "log-forwarding.set",
  "mqtt.set",
  "node-templates.set",
  "pin-quotas.set",
  "roles.put",
  "users.update",
];
const OPTIONS = [
  "--checks=not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance",
  "--phases=examples,fuzzing",
  `--seed=${SEED}`,
  `--max-examples=${EXAMPLES_PER_ROUTE}`,
  "--generation-database=none",
  "--no-shrink",
  "--continue-on-failure",
  "--request-timeout=60",
  "--suppress-health-check=all",
  "--warnings=off",
  "--no-color",
  // Streams have no end.
  "--exclude-operation-id-regex=Watch$|^journalFollow$|^pinsChanges$",
  ...END_THE_RUN.map((id) => `--exclude-operation-id=${id}`),
];
const SANDBOX = [
  "unshare",
  "--mount",
  "--pid",
  "--fork",
  "--mount-proc",
  "--kill-child",
  join(openApiFixtures, "sandbox.sh"),
  repositoryRoot,
];

describe.skipIf(skipWithout(capabilities.schemathesis))("Schemathesis", () => {
  const cleanup = new Cleanup();
  let directory: string;
  let host: Host;
  let peer: PeerProcess;
  let keeps: string;

  beforeAll(async () => {
    directory = cleanup.temporaryDirectory();
    host = isolatedHost("fuzzed");
    cleanup.add(() => host.remove());
    const flags = ["user", "address", "connection"].flatMap((kind) => [`--${kind}-rate-limit`, "1000"]);
    [peer] = await startMesh(cleanup, 1, {
      flags,
      host: { fetchJson: host.fetchJson, wrapper: [...host.wrapper, ...SANDBOX] },
    });
    const ask = peer.request.bind(peer);
    await createDemoHome(ask, ask, peer.access);
    const send = (method: string, path: string, body?: object) => peer.send(method, `/api/v2/${path}`, body);
    // Nothing listens on that port.
    const house = { directory, peer, send, node: await nodeOf(peer), sinkPort: 9 };
    for (const name of MORE_OBJECTS) await samples[name]?.make(house);
    await peer.send("POST", "/api/v2/pins", {
      node: "pi-a",
      name: "spare",
      resource: "GPIO22",
      mode: { kind: "output" },
      ttlMs: null,
    });
    const { items } = (await ask("/api/v2/api-tokens")).body as { items: { name: string }[] };
    keeps = [peer.access.userName, ...items.map(({ name }) => name)].join();
    const document = (await ask("/api/v2/openapi.json")).body as OpenApiDocument;
    // With a default answer, Schemathesis would accept every status. Here it stands only for refusals.
    for (const { responses } of Object.values(document.paths).flatMap((methods) => Object.values(methods))) {
      Object.assign(responses, { "4XX": responses["default"] });
      delete responses["default"];
    }
    writeFileSync(join(directory, "openapi.json"), JSON.stringify(document));
  });
  afterAll(() => cleanup.run());

  async function fuzz(...filter: readonly string[]): Promise<void> {
    const { apiToken, password } = peer.access;
    const target = ["openapi.json", `--url=${peer.url}`, `--header=Authorization: Bearer ${apiToken}`];
    const command = [...host.wrapper, "schemathesis", "run", ...target, ...OPTIONS, ...filter];
    const { output, succeeded } = await runWithTools(command, directory, {
      SCHEMATHESIS_HOOKS: join(openApiFixtures, "hooks.py"),
      PEER_URL: peer.url,
      PEER_TOKEN: apiToken,
      PEER_PASSWORD: password,
      PEER_KEEPS: keeps,
    });
    expect(succeeded, output).toBe(true);
  }

  it(
    "finds no server error, and no answer outside its schema, in reads and writes",
    { timeout: WITHIN_MS },
    () => fuzz("--exclude-method", "DELETE"),
  );

  // Last, so that the other routes have objects to work on.
  it("finds none in deletions either", { timeout: WITHIN_MS }, () => fuzz("--include-method", "DELETE"));

  it("has got past the checks of ids and logins on many routes, and has left the peer working", async () => {
    const answers = readFileSync(join(directory, "answers.txt"), "utf8");
    const succeeded = (methods: string) =>
      new Set(answers.match(new RegExp(`(?<=^2\\d\\d )(${methods}) .+`, "gm"))).size;
    expect(succeeded("GET")).toBeGreaterThan(90);
    expect(succeeded("POST|PUT|PATCH|DELETE")).toBeGreaterThan(70);
    expect((await peer.request("/api/v2/devices")).status).toBe(200);
  });
});
