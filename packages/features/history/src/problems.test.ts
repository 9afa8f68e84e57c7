import { mkdirSync, rmSync } from "node:fs";
import { HOUR_MS, type MetricsSample } from "@pi-controller/schema";
import { expect, it } from "vitest";
import { startMesh } from "./backup/mesh.fixture.ts";

it("lists a problem for as long as the history cannot be saved", async () => {
  const { mesh, pathsOf } = await startMesh(["shed"]);
  const { history } = mesh.peer("shed").features;
  const problemsAfterAnHour = async () => {
    history.onMetricsSample?.({ temperatureCelsius: 40, load: [0, 0, 0] } as MetricsSample);
    await mesh.clock.advance(HOUR_MS);
    return history.problems?.current?.();
  };
  mkdirSync(pathsOf("shed").history);
  await expect.poll(problemsAfterAnHour).toMatchObject([{ title: "shed cannot save its history" }]);
  rmSync(pathsOf("shed").history, { recursive: true });
  await expect.poll(problemsAfterAnHour).toEqual([]);
});
