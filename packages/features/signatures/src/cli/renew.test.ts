import type { Mesh, Terminal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { MeshError } from "@pi-controller/schema";
import { describe, expect, it } from "vitest";
import { listSignatures, type Renewal, renewSignatures, type SignatureView } from "../contract/index.ts";
import { RENEWAL_WARNING } from "../contract/texts.ts";
import { renewCommand } from "./renew.ts";

/** A verified record that is up for review. */
function lapsedRecord(number: number, changes: Partial<SignatureView> = {}): SignatureView {
  return {
    id: number.toString(16).padStart(24, "0"),
    kind: "note",
    description: `Note ${number}`,
    signedBy: "ada",
    signedAt: null,
    signedOn: "kitchen",
    problem: { code: "node-removed", reason: "It was signed on a node that is no longer in the mesh" },
    inEffect: true,
    verified: true,
    removable: true,
    ...changes,
  };
}

const lapsedRecords = (length: number) => Array.from({ length }, (_, index) => lapsedRecord(index));
const genuine = lapsedRecord(1);
const forged = lapsedRecord(2, { verified: false });

interface Scene {
  readonly items?: readonly SignatureView[];
  readonly terminal?: Partial<Terminal>;
  readonly answer?: (ids: string[], request: number) => Renewal;
}

async function renew(args: readonly string[], scene: Scene = {}) {
  const { answer = (ids): Renewal => ({ renewed: ids, failed: [] }), items = [genuine, forged] } = scene;
  const { notes, printed, terminal } = testTerminal(scene.terminal);
  const requests: string[][] = [];
  const call = async (definition: unknown, input: unknown) => {
    if (definition === listSignatures) return { items };
    const { ids } = renewSignatures.input.parse(input);
    return answer(ids, requests.push(ids));
  };
  const mesh = { call } as unknown as Mesh;
  const code = await renewCommand.run(args, { env: {}, terminal, withMesh: (_context, use) => use(mesh) });
  return { code, sent: requests.flat(), requests, notes: notes.join(""), printed: printed.join("") };
}

describe("pictl security signatures renew", () => {
  it("shows the records and a warning, and signs them after a yes", async () => {
    const { code, notes, printed, sent } = await renew([], { terminal: { ask: async () => "y" } });
    expect(notes).toMatch(/node removed +ada +kitchen +- +Note 1\n/);
    expect(notes).toContain(RENEWAL_WARNING);
    expect({ code, printed, sent }).toEqual({ code: 0, printed: "Renewed 1 record.\n", sent: [genuine.id] });
  });

  it("shows a removed node by a short id", async () => {
    const items = [lapsedRecord(1, { signedOn: "12D3KooWEG1ykdYStrPHk8CADDmSF6u2E3jkzAFvkDrQ2Vxhg6dM" })];
    expect((await renew([], { items })).notes).toContain("a removed node (…2Vxhg6dM)");
  });

  it("signs nothing if the user declines", async () => {
    expect(await renew([])).toMatchObject({ code: 1, sent: [] });
  });

  it("needs --yes without a terminal", async () => {
    await expect(renew([], { terminal: { isInteractive: false } })).rejects.toThrow("needs --yes");
  });

  it("succeeds without asking if nothing is up for review", async () => {
    const result = await renew([], { items: [], terminal: { isInteractive: false } });
    expect(result).toMatchObject({ code: 0, requests: [], printed: "Nothing to renew.\n" });
  });

  it("leaves out unverified records, and says so", async () => {
    const { notes, sent } = await renew(["--yes"]);
    expect(sent).toEqual([genuine.id]);
    expect(notes).toContain("Left out: 1 record");
  });

  it("signs unverified records with --unverified", async () => {
    expect((await renew(["--yes", "--unverified"])).sent).toEqual([genuine.id, forged.id]);
  });

  it("signs an unverified record that is named", async () => {
    expect(await renew([forged.id, forged.id])).toMatchObject({ code: 0, sent: [forged.id] });
  });

  it("exits with 1 and gives the reason if a record fails", async () => {
    const answer = () => ({ renewed: [], failed: [{ id: genuine.id, reason: "Not allowed" }] });
    const notes = `Could not renew ${genuine.id}: Not allowed\n`;
    expect(await renew([genuine.id], { answer })).toMatchObject({ code: 1, notes });
  });

  it("splits thousands of records into requests that the API accepts", async () => {
    const items = lapsedRecords(3_001);
    const { requests, sent } = await renew(["--yes"], { items });
    expect(sent).toEqual(items.map(({ id }) => id));
    expect(Math.max(...requests.map((ids) => JSON.stringify({ ids }).length))).toBeLessThan(64 * 1024);
  });

  it("stops at a failed request, and reports what was signed before it", async () => {
    const answer = (ids: string[], request: number) => {
      if (request > 1) throw new MeshError("UNAVAILABLE", "kitchen is not responding");
      return { renewed: ids, failed: [] };
    };
    const { code, printed, requests } = await renew(["-y", "-o", "json"], {
      answer,
      items: lapsedRecords(350),
    });
    const { failed, renewed } = JSON.parse(printed) as Renewal;
    expect([code, requests.length, renewed.length, failed.length]).toEqual([1, 2, 100, 250]);
  });
});
