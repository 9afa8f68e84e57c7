import { globSync } from "node:fs";
import { createServer } from "node:http";
import { basename, join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { Containerd } from "../support/containerd.ts";
import { TEST_IMAGE } from "../support/kubernetes-tools.ts";
import { Ethernet } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

it.skipIf(skipWithout(capabilities.containers))(
  "runs containers in a host's network namespace, and kills them when it stops",
  async () => {
    const ethernet = new Ethernet();
    cleanup.add(() => ethernet.remove());
    const host = ethernet.addHost("pi-a");
    const containerd = await Containerd.start(cleanup, { network: host.namespace });
    const directory = cleanup.temporaryDirectory();
    const server = createServer((_, response) => response.end("high"));
    await new Promise((resolve) => server.listen(join(directory, "socket"), () => resolve(undefined)));
    cleanup.add(() => server.close());
    // One that other tests on this machine don't have.
    const name = basename(directory);
    const mount = `type=bind,src=${directory},dst=/run/pin,options=rbind`;
    await containerd.ctr("run", "--detach", "--net-host", "--mount", mount, TEST_IMAGE, name);
    const run = (...command: readonly string[]): Promise<string> =>
      containerd.ctr("task", "exec", "--exec-id", "shell", name, ...command);
    expect(await run("ip", "address")).toContain(`inet ${host.address}/`);
    expect(await run("curl", "--silent", "--unix-socket", "/run/pin/socket", "http://pin/")).toBe("high");

    const cgroups = (): string[] => globSync(`/sys/fs/cgroup/{,*/}*/${name}`);
    expect(cgroups()).not.toEqual([]);
    await containerd.stop();
    expect(cgroups()).toEqual([]);
  },
);
