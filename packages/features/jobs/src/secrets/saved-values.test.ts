import { hash } from "node:crypto";
import { PLACEHOLDER } from "@pi-controller/feature/secrets";
import { expect, it } from "vitest";
import { savedValues } from "./saved-values.ts";

const values = { KEY: "hunter2" };
const text = JSON.stringify({ jobId: "backup", salt: "c2FsdA==", isFixed: true, values });
const digest = hash("sha256", text);
const binding = { digest, names: ["KEY"] };
const copy = { digest, content: btoa(text) };

it("restores a job's secrets from the genuine copy", () => {
  const forged = { digest, content: btoa(text.replace("hunter2", "forged")) };
  expect(savedValues("backup", binding, [forged, copy])).toEqual(values);
});

it("gives a job's secrets to no other job", () => {
  expect(savedValues("thief", binding, [copy])).toBeUndefined();
});

it("gives a trial restore placeholders", () => {
  expect(savedValues("backup", binding, [{ digest, content: null }])).toEqual({ KEY: PLACEHOLDER });
});
