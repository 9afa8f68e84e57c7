import { describe, expect, it } from "vitest";
import { createMesh } from "./testing/test-mesh.ts";

describe("time zones in a home file", () => {
  const TIMED = `jobs: [{ name: morning, schedule: { cron: "0 7 * * *" }, command: [date] }]
rules: [{ name: wake, node: pi-a, when: { type: time, at: "07:00" }, actions: [{ type: job, job: morning }] }]
`;

  it("shows the zone in the plan that sets it for the first time", async () => {
    const { apply } = createMesh();
    expect(await apply("timeZone: Asia/Tokyo")).toBe("set the time zone\n  timeZone: (none) -> Asia/Tokyo\n");
  });

  it("gives new items the mesh's zone, and names it in the plan", async () => {
    const { apply } = createMesh();
    await apply("time-zone: asia/tokyo");
    expect(await apply(TIMED)).toContain("create job morning (Asia/Tokyo)\ncreate rule wake (Asia/Tokyo)\n");
  });

  it("sends no zone for items that name none, so that they follow the mesh's", async () => {
    const { apply, stored, writes } = createMesh();
    await apply(`timeZone: Asia/Tokyo\n${TIMED}`);
    expect(JSON.stringify([...stored.jobs, ...stored.rules])).not.toContain("Tokyo");
    expect(await apply(`timeZone: Europe/Berlin\n${TIMED}`)).toContain(
      "set the time zone\n  timeZone: Asia/Tokyo -> Europe/Berlin\n",
    );
    expect(writes).toEqual([]);
  });

  it("keeps an item in the former zone if the file names that zone, and says so", async () => {
    const { apply } = createMesh();
    await apply(`timeZone: Asia/Tokyo\n${TIMED}`);
    const file = `timeZone: Europe/Berlin\n${TIMED.replace("type: time", "type: time, timeZone: Asia/Tokyo")}`;
    const notes: string[] = [];
    await apply(file, {}, { note: (text) => void notes.push(text) });
    expect(notes.join("")).toContain("until you change it: rule wake (Asia/Tokyo).");
    expect(await apply(file)).toBe("Nothing to change.\n");
  });

  it("saves an item whose named zone changes together with the mesh's", async () => {
    const { apply } = createMesh();
    const fileIn = (zone: string): string =>
      `timeZone: ${zone}\n${TIMED.replace("type: time", `type: time, timeZone: ${zone}`)}`;
    await apply(fileIn("Asia/Tokyo"));
    expect(await apply(fileIn("Europe/Berlin"))).toContain("update rule wake");
  });
});
