import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseKubeAccess } from "@pi-controller/kube";
import { expect, it, onTestFinished } from "vitest";
import { podKubeconfig } from "./pod-kubeconfig.ts";

it("connects to the API as the pod's service account, and rereads the token file", () => {
  const directory = mkdtempSync(join(tmpdir(), "pod-kubeconfig-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const env = { KUBERNETES_SERVICE_HOST: "fd00::1", KUBERNETES_SERVICE_PORT: "6443" };
  expect(podKubeconfig(env, directory)).toBeUndefined();
  writeFileSync(join(directory, "ca.crt"), "certificate");
  writeFileSync(join(directory, "token"), "first\n");
  expect(podKubeconfig({}, directory)).toBeUndefined();
  const access = parseKubeAccess(podKubeconfig(env, directory) ?? "");
  if (!("token" in access)) throw new Error("It has a token");
  expect(access).toMatchObject({
    server: "https://[fd00::1]:6443",
    authority: Buffer.from("certificate").toString("base64"),
  });
  expect(access.token()).toBe("first");
  writeFileSync(join(directory, "token"), "second");
  expect(access.token()).toBe("second");
});
