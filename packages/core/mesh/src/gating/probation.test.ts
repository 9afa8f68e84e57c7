import { VirtualClock } from "@pi-controller/runtime/testing";
import { describe, expect, it } from "vitest";
import { ReturningPeer } from "../testing/returning-peer.ts";
import { Probation } from "./probation.ts";

const THIEF = { host: "thief" };
const DENIED = { code: "PERMISSION_DENIED" };
const succeed = async () => {};
const stall = () => new Promise<void>(() => {});

function newProbation(): Probation {
  const { gater, introduction } = new ReturningPeer();
  return new Probation({ clock: new VirtualClock(), gater, introduction });
}

describe("Probation", () => {
  it("examines one peer of each host at a time", async () => {
    const probation = newProbation();
    void probation.run("first", THIEF, stall);
    await expect(probation.run("second", THIEF, succeed)).rejects.toMatchObject(DENIED);
    await expect(probation.run("member", { host: "other" }, succeed)).resolves.toBeUndefined();
  });

  it("limits the rate of each host separately", async () => {
    const probation = newProbation();
    for (let count = 0; count < 10; count++) await probation.run(`id ${count}`, THIEF, succeed);
    await expect(probation.run("one more", THIEF, succeed)).rejects.toMatchObject(DENIED);
    await expect(probation.run("member", { host: "other" }, succeed)).resolves.toBeUndefined();
  });

  it("ends the oldest probation when many hosts have taken all slots", async () => {
    const probation = newProbation();
    const [oldest] = Array.from({ length: 16 }, (_, index) =>
      probation.run("id", { host: `${index}` }, stall),
    );
    const member = probation.run("member", { host: "other" }, succeed);
    await expect(oldest).rejects.toMatchObject(DENIED);
    await expect(member).resolves.toBeUndefined();
  });
});
