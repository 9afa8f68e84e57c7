import { expect, it } from "vitest";
import { appsFinding } from "./doctor-check.ts";

const NODE = {
  problem: null,
  versions: { docker: "26.1.5", compose: "2.26.1", caddy: "2.6.2", restic: "0.18.0" },
};
const WELL = { problem: null, backupProblem: null };

it("fails a node that lacks a program, and says what to do", () => {
  const problem = "Install Compose 2";
  expect(appsFinding({ ...NODE, problem }, new Map())).toMatchObject({ status: "failed", fix: problem });
});

it("passes a node whose apps have no problem", () => {
  expect(appsFinding(NODE, new Map([["wiki", WELL]])).status).toBe("ok");
});

it("names the apps with a problem, but not the hosts in its description", () => {
  const reports = Object.entries({
    wiki: { ...WELL, problem: "The certificate for wiki.example.com expired" },
    shop: { ...WELL, backupProblem: "pi-2 is down" },
    blog: WELL,
  });
  expect(appsFinding(NODE, new Map(reports))).toMatchObject({
    status: "warning",
    detail: "These apps have a problem: wiki, shop.",
  });
});
