import type { SignedRecord } from "@pi-controller/feature";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { HOUR_MS } from "@pi-controller/schema";
import { testMesh } from "@pi-controller/trust/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { signatureWatch } from "./signature-watch.ts";

const TOKEN = "t0ken00000000001";

/** A mesh with one record, which an API token has signed. */
async function start() {
  const mesh = await testMesh();
  onTestFinished(() => mesh.dispose());
  const { authority, clock, node, trust } = mesh;
  const date = new Date(trust.now()).toISOString();
  const token = {
    id: TOKEN,
    user: authority.user.user.id,
    name: "pictl",
    publicKey: "A".repeat(43),
    scope: null,
  };
  const publishToken = (revoked: boolean) =>
    trust.publish([
      trust.sign(
        { kind: "api-token", ...token, createdAt: date, expiresAt: date, node: node.node, revoked },
        [authority.user],
      ),
    ]);
  await publishToken(false);
  const claims = { iss: "", sub: "", iat: 0, node: "", via: "api-token", cred: TOKEN, digest: "" };
  const signature = `e30.${Buffer.from(JSON.stringify(claims)).toString("base64url")}.x`;
  const record = { signature, description: "Service fan" } as SignedRecord;
  const list = vi.fn(
    async (): Promise<SignedRecord[]> => [
      { ...record, problem: trust.view.apiTokens.get(TOKEN)?.revoked ? "credential-revoked" : undefined },
    ],
  );
  const examined: (readonly string[])[] = [];

  async function run(durationMs = 20_000): Promise<void> {
    for (const stepMs of [durationMs - 10_000, 10_000]) {
      await clock.advance(stepMs);
      await vi.dynamicImportSettled();
    }
  }
  async function watch() {
    const service = signatureWatch({
      ...{ clock, trust, nodeKey: node.key, logger: silentLogger, random: seededRandom(1) },
      caughtUp: Promise.resolve(),
      actsFor: () => false,
      sources: () => [{ kind: "job", list }],
      onExamined: (_view, kinds) => void examined.push(kinds),
    });
    onTestFinished(() => service.stop());
    await service.start(new AbortController().signal);
    await run();
    return service;
  }
  const use = () => trust.statement(`credential-use/${node.node}`)?.statement;
  return { examined, list, revoke: () => publishToken(true).then(() => run()), run, use, watch };
}

it("publishes the credentials that its records need only once", async () => {
  const { run, use, watch } = await start();
  await watch();
  await run(HOUR_MS);
  expect(use()).toMatchObject({ credentials: [TOKEN], version: 1 });
});

it("releases a credential without records only after running for an hour", async () => {
  const { list, run, use, watch } = await start();
  await (await watch()).stop();
  list.mockResolvedValue([]);
  await watch();
  expect(use()).toMatchObject({ credentials: [TOKEN] });
  await run(HOUR_MS);
  expect(use()).toMatchObject({ credentials: [] });
});

it("releases nothing while a feature cannot list its records", async () => {
  const { list, run, use, watch } = await start();
  await watch();
  list.mockRejectedValue(new Error("The database is damaged"));
  await run(HOUR_MS);
  expect(use()).toMatchObject({ credentials: [TOKEN] });
});

it("reports the kind of a record whose signature has just ended", async () => {
  const { examined, revoke, watch } = await start();
  await watch();
  await revoke();
  expect(examined).toEqual([[], ["job"]]);
});
