import { expect, it } from "vitest";
import { savedRootsAt } from "./trust-on-first-use.ts";

it("trusts a saved root only at the addresses of its own mesh", () => {
  const saved = [
    { urls: ["https://pi-a.local:8080", "https://pi-b.local:8080"], rootCertificate: "home" },
    { urls: ["https://desk.local:8080"], rootCertificate: "office" },
  ];
  expect(savedRootsAt(new URL("https://pi-b.local:8080/"), saved)).toEqual(["home"]);
  expect(savedRootsAt(new URL("https://new.local:8080/"), saved)).toEqual([]);
});
