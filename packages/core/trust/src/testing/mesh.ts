import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Clock, silentLogger, systemClock } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { accessModelOf, readableByAll, writableByOperators } from "@pi-controller/schema";
import { PasswordHasher } from "../crypto/password.ts";
import type { AuthorityKey, Keyring } from "../keys.ts";
import { type FoundedMesh, newMesh } from "../statements/building/mesh.ts";
import { passwordKeyring } from "../statements/keyring.ts";
import { Trust } from "../statements/trust.ts";
import { type TestNode, testNode } from "./nodes.ts";
import { SimulatedTrustDisk } from "./simulated-trust.ts";

/** Core cannot import features, so a sample manifest supplies resources for tests of roles and scopes. */
const accessModel = accessModelOf([
  {
    name: "sample",
    resources: {
      gpio: writableByOperators,
      "gpio-stops": writableByOperators,
      clusters: readableByAll,
      fans: readableByAll,
    },
  },
]);

/** The minimum credential cost, about 10 ms. */
export const testCost = { memoryKib: 8_192, passes: 1, parallelism: 1 };
export const TEST_PASSWORD = "correct horse battery";
export const TEST_START_MS = Date.UTC(2026, 5, 1);
export const TEST_BUILD_MS = Date.UTC(2026, 4, 1);

/** A founded mesh with its first member, in tests: real keys, cheap passwords, a simulated disk. */
export interface TestMesh {
  readonly founded: FoundedMesh;
  readonly node: TestNode;
  readonly clock: VirtualClock;
  readonly hasher: PasswordHasher;
  readonly trust: Trust;
  readonly keyring: Keyring;
  /** Unsealed, by the first admin. */
  readonly authority: AuthorityKey;
  /** Creates another node's `Trust` with all of this one's statements. */
  another(clock?: Clock): Trust;
  /** Closes all stores. */
  dispose(): void;
}

/** @param index which node is its first member; see `testNode` */
export async function testMesh(index: number | string = 0): Promise<TestMesh> {
  const clock = new VirtualClock(TEST_START_MS);
  const hasher = new PasswordHasher({ clock: systemClock() }, { cost: testCost });
  const node = testNode(index);
  const founded = await newMesh(
    { hasher },
    {
      meshName: "home",
      userName: "ada",
      password: TEST_PASSWORD,
      rootCertificate: "-----BEGIN CERTIFICATE-----\ntest\n-----END CERTIFICATE-----\n",
      rootKey: new Uint8Array(138).fill(7),
      node: node.key,
      nowMs: TEST_START_MS,
    },
  );
  const opened: Trust[] = [];
  const open = (envelopes: FoundedMesh["envelopes"], with_: Clock): Trust => {
    const store = new SimulatedTrustDisk().create(founded.meshId, envelopes);
    const trust = Trust.load(
      { store, clock: with_, logger: silentLogger },
      { buildDateMs: TEST_BUILD_MS, accessModel },
    );
    opened.push(trust);
    return trust;
  };
  const trust = open(founded.envelopes, clock);
  return {
    founded,
    node,
    clock,
    hasher,
    trust,
    keyring: passwordKeyring({ trust, hasher }),
    authority: founded.authority,
    another: (other = clock) => open(trust.envelopes(), other),
    dispose() {
      for (const used of opened) void used.close();
    },
  };
}

export function temporaryDirectory(): string {
  return mkdtempSync(join(tmpdir(), "pi-controller-trust-"));
}
