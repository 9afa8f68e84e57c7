import { expect, it } from "vitest";
import type { RawRequest } from "../routes/route.ts";
import type { Adapter } from "./adapter.ts";
import { alertAdapters } from "./alerts.ts";
import { rightsAdapters } from "./rights.ts";

const released = (adapter: Adapter | undefined, body: object) =>
  adapter?.answer?.({ status: 200, body }, {} as RawRequest).body;

it.each([
  ["unix-group", "session"],
  ["job", "jwt"],
  ["tablet", "jwt"],
  ["oidc", "oidc"],
])("shows a login via %s as %s", (via, shown) => {
  expect(released(rightsAdapters["sessionGet"], { principal: { via, rules: [] } })).toMatchObject({
    principal: { via: shown },
  });
});

it.each([
  [["jobs", "security"], ["jobs"]],
  [["security"], ["voltage"]],
])("shows a channel's topics %j as %j, and all of them beside those", (topics, shown) => {
  const channel = { topics, allTopics: topics };
  expect(released(alertAdapters["alertsGetChannel"], channel)).toEqual({ topics: shown, allTopics: topics });
});
