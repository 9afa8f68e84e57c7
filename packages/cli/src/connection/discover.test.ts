import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { expect, it, onTestFinished } from "vitest";
import { chooseAddress } from "./discover.ts";

const page = (nodeName: string, meshName: string | null) => ({
  nodeName,
  meshName,
  urls: [`https://${nodeName}.example:8080`],
});
const found =
  (...pages: ReturnType<typeof page>[]) =>
  async () => ({ pages, problems: [] });
const NOBODY = "http://127.0.0.1:1";

it("offers only nodes that are in a mesh when no address is given", async () => {
  const find = found(page("attic", "home"), page("porch", "home"), page("new", null));
  const choose = (answer: string) =>
    chooseAddress(NOBODY, testTerminal({ ask: async () => answer }).terminal, find);
  expect(await choose("2")).toBe("https://porch.example:8080");
  expect(await choose("")).toBe("https://attic.example:8080");
  await expect(choose("3")).rejects.toThrow("must be a number from 1 to 2");
});

it("lists the discovered nodes in the error when there is no terminal", async () => {
  const { terminal } = testTerminal({ isInteractive: false });
  await expect(chooseAddress(NOBODY, terminal, found(page("attic", "home")))).rejects.toThrow(
    "home  attic  https://attic.example:8080",
  );
  await expect(chooseAddress(NOBODY, terminal, found(page("new", null)))).rejects.toThrow(
    "new is not set up yet: open https://new.example:8080",
  );
  await expect(chooseAddress(NOBODY, terminal, found())).rejects.toMatchObject({ code: "UNAVAILABLE" });
});

it("prefers a node on the same machine", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await new Promise((resolve) => server.once("listening", resolve));
  const own = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const find = () => Promise.reject(new Error("The network was asked"));
  expect(await chooseAddress(own, testTerminal().terminal, find)).toBe(own);
});
