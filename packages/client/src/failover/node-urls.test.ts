import { expect, it } from "vitest";
import { safeNodeUrls } from "./node-urls.ts";

it.each(["http", "https"])("keeps to %s among nodes on loopback", (scheme) => {
  const nodes = [{ apiUrls: ["http://127.0.0.1:8081"] }];
  expect(safeNodeUrls(`${scheme}://127.0.0.1:8080`, nodes, false)).toEqual([`${scheme}://127.0.0.1:8081`]);
});
