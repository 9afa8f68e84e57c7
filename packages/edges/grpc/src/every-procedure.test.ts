// Walks every procedure in the catalog through the generic methods, as the test of the same name does for HTTP.
import { status } from "@grpc/grpc-js";
import type { UserName } from "@pi-controller/http/testing";
import { isProcedure, standIns } from "@pi-controller/http/testing/catalog";
import { implement, type ProcedureDefinition } from "@pi-controller/procedures";
import { expect, it } from "vitest";
import { ProcedureService } from "./generated/pi_controller/v1/procedures_pb.ts";
import { startEdge } from "./testing/start-edge.ts";

const definitions = standIns.filter(isProcedure).filter(({ http }) => http !== undefined);

async function expectResults(
  user: UserName | undefined,
  walked: readonly ProcedureDefinition[],
  expected: (definition: ProcedureDefinition) => object,
): Promise<void> {
  const handled: string[] = [];
  const edge = await startEdge(
    definitions.map((each) =>
      implement(each, () =>
        each.yields ? { cursor: "0", changes: [], coalesced: 0 } : void handled.push(each.name),
      ),
    ),
    // The port's rate limit runs on the system's clock, and a fast machine walks the catalog faster than it allows.
    { limits: { requestBurst: definitions.length } },
  );
  const client = edge.connect(user);
  const results: Record<string, object> = {};
  for (const { name: procedure, yields } of walked) {
    const answered = yields
      ? client.stream(ProcedureService.method.watch, { procedure }).next()
      : client.call(ProcedureService.method.call, { procedure });
    const code = await answered.then(
      () => status.OK,
      (error: { code: status }) => error.code,
    );
    // Flushes the counts of frequent calls, and keeps the audit log from treating these requests as a flood.
    await edge.clock.advance(60_000);
    const audited = edge.security.records.splice(0).map(({ actor, detail, outcome }) => {
      expect(detail).toMatch(/^via grpc\b/);
      return `${actor} ${outcome}`;
    });
    results[procedure] = { code, handled: handled.splice(0), audited };
  }
  expect(walked.length).toBeGreaterThan(100);
  expect(results).toEqual(Object.fromEntries(walked.map((each) => [each.name, expected(each)])));
}

it("rejects an unauthenticated call, and audits it once", async () => {
  const refused = { code: status.UNAUTHENTICATED, handled: [], audited: ["anonymous denied"] };
  await expectResults(undefined, definitions, () => refused);
});

it("rejects a user without the right, and audits it once", async () => {
  const restricted = definitions.filter(({ right }) => right !== "authenticated");
  const refused = { code: status.PERMISSION_DENIED, handled: [], audited: ["nemo denied"] };
  await expectResults("nemo", restricted, () => refused);
});

it("runs once for an admin, and is audited once if it is a change or reads a secret", async () => {
  await expectResults("ada", definitions, ({ effect, isSecret, name, yields }) => ({
    code: status.OK,
    handled: yields ? [] : [name],
    audited: !yields && (effect !== "read" || isSecret) ? ["ada allowed"] : [],
  }));
});
