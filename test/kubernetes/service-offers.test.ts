// Features: workloads, firewall, ui
// Two clusters with the same address ranges: `home` on pi-a and pi-b, and `edge` on pi-c. Each test builds on the one before it.
import type { ClusterView } from "@pi-controller/clusters";
import type { ServiceOffer } from "@pi-controller/workloads/contract";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { capabilities, skipWithout } from "../capabilities.ts";
import { expectAccessible } from "../support/accessibility.ts";
import { expectFits, launchBrowser, openLoggedIn } from "../support/browser.ts";
import { findProgram } from "../support/find-program.ts";
import { KUBECTL_POLL_MS } from "../support/kubernetes-tools.ts";
import type { ClusterAdmin } from "../support/machines/cluster-admin.ts";
import { PORT } from "../support/machines/installed-peer.ts";
import {
  adminOf,
  createCluster,
  importRelease,
  writeClusterRelease,
} from "../support/machines/machine-cluster.ts";
import { logIn, type MachineMesh, startMachineMesh } from "../support/machines/machine-mesh.ts";
import { pod, podSpec } from "../support/machines/pod-manifests.ts";
import type { Host } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";
import { PATIENCE_MS } from "../support/wait.ts";

const POLL = { timeout: PATIENCE_MS, interval: KUBECTL_POLL_MS };
const DNS_PORT = 1053;
/** Where kubelets tell pods to find the cluster's DNS. */
const CLUSTER_DNS = "10.43.0.10";
const HTTP = { name: "http", port: 80, targetPort: "http" };

const cleanup = new Cleanup();
let mesh: MachineMesh;
let laptop: Host;
let home: ClusterAdmin;
let edge: ClusterAdmin;

const addressOf = (machine: string) => mesh.machine(machine).host.address;
const inClient = (script: string) => edge.kubectl("exec", "client", "--", "sh", "-c", script);
const offerOf = async (service: string) =>
  (await mesh.command<{ items: ServiceOffer[] }>("GET", "service-offers")).items.find(
    (offer) => offer.service === service,
  );

/** Calls a URL twenty times from the pod in `edge`. @returns the different answers */
async function answersOf(url: string): Promise<string[]> {
  const output = await inClient(`for i in $(seq 20); do curl -sS --max-time 3 ${url} || exit 1; done`);
  return [...new Set(output.split("\n"))].sort();
}

async function fromLaptop(): Promise<string> {
  const url = `http://${addressOf("pi-b")}:${(await offerOf("web"))?.ports[0]?.nodePort}`;
  return home.shell(`curl -s --max-time 3 ${url} || echo blocked`);
}

function service(name: string, spec: object, namespace = "default"): object {
  return { apiVersion: "v1", kind: "Service", metadata: { name, namespace }, spec };
}

/** A pod that answers with the name of its node. */
function webPod(node: string): object {
  const container = {
    command: ["sh", "-c", `mkdir /www; echo ${node} > /www/index.html; exec httpd -f -p 8080 -h /www`],
    ports: [{ name: "http", containerPort: 8080 }],
  };
  return {
    ...pod(node, podSpec({ node, container })),
    metadata: { name: `web-${node}`, labels: { app: "web" } },
  };
}

/** Runs CoreDNS on a machine, behind a Service without a selector. */
async function serveDns(
  admin: ClusterAdmin,
  {
    machine,
    plugin,
    name,
    namespace,
    clusterIP,
  }: Record<"machine" | "plugin" | "name" | "namespace", string> & { clusterIP?: string },
): Promise<void> {
  const on = mesh.machine(machine);
  await on.copy(findProgram("coredns") ?? "coredns", "/usr/local/bin/coredns");
  await on.run(["tee", "/etc/Corefile"], `.:${DNS_PORT} {\n${plugin}\n}\n`);
  await on.run(["systemd-run", "/usr/local/bin/coredns", "-conf", "/etc/Corefile"]);
  await admin.apply([
    service(name, { clusterIP, ports: [{ protocol: "UDP", port: 53 }] }, namespace),
    {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name, namespace, labels: { "kubernetes.io/service-name": name } },
      addressType: "IPv4",
      ports: [{ protocol: "UDP", port: DNS_PORT }],
      endpoints: [{ addresses: [addressOf(machine)] }],
    },
  ]);
}

async function startClusters(): Promise<void> {
  mesh = await startMachineMesh(cleanup, ["pi-a", "pi-b", "pi-c"], { failureDetector: "default" });
  await importRelease(mesh, await writeClusterRelease(cleanup));
  laptop = mesh.lan.addHost("laptop");
  const start = async (id: string, ...names: readonly string[]) => {
    await createCluster({ ...mesh, machines: names.map(mesh.machine) }, 1, id);
    return adminOf(cleanup, mesh, laptop, id);
  };
  [home, edge] = await Promise.all([start("home", "pi-a", "pi-b"), start("edge", "pi-c")]);
  await home.apply([
    webPod("pi-a"),
    webPod("pi-b"),
    service("web", { selector: { app: "web" }, ports: [HTTP] }),
  ]);
  await edge.apply([pod("client", podSpec())]);
  const plugin = "kubernetes cluster.local {\nkubeconfig /etc/rancher/k3s/k3s.yaml default\n}";
  await serveDns(edge, {
    machine: "pi-c",
    plugin,
    name: "kube-dns",
    namespace: "kube-system",
    clusterIP: CLUSTER_DNS,
  });
  await Promise.all([
    home.becomesReady("pod/web-pi-a"),
    home.becomesReady("pod/web-pi-b"),
    edge.becomesReady("pod/client"),
  ]);
}

describe.skipIf([capabilities.kubernetesMachines, capabilities.coreDns].some(skipWithout))(
  "a Service of another cluster",
  () => {
    beforeAll(startClusters);
    afterAll(() => cleanup.run());

    it("answers a pod that calls it by name, although the address ranges are the same", async () => {
      const [one, other] = await Promise.all(
        ["home", "edge"].map((id) => mesh.command<ClusterView>("GET", `clusters/${id}`)),
      );
      expect(one?.network).toEqual(other?.network);
      const output = await mesh.pictl("clusters", "service-offers", "set", "home", "default", "web", "edge");
      expect(output).toMatch(/web\.default\.svc +80\/TCP +working/);
      await expect.poll(() => answersOf("http://web.default.svc"), POLL).toEqual(["pi-a", "pi-b"]);
    });

    it("answers over UDP, without a selector, under another name, once its namespace exists", async () => {
      await serveDns(home, {
        machine: "pi-a",
        plugin: "hosts {\n192.0.2.7 heater.test\n}",
        name: "dns",
        namespace: "default",
      });
      await mesh.command("PUT", "clusters/home/namespaces/default/services/dns/offers/edge", {
        toNamespace: "remote",
        toName: "home-dns",
      });
      await expect
        .poll(async () => (await offerOf("dns"))?.message, POLL)
        .toContain("has no namespace remote");
      await edge.kubectl("create", "namespace", "remote");
      await expect
        .poll(() => inClient("nslookup -type=a heater.test. home-dns.remote.svc.cluster.local"), POLL)
        .toContain("192.0.2.7");
    });

    it("follows the source when that becomes headless and gets another port", async () => {
      await home.kubectl("delete", "service/web");
      const ports = [HTTP, { ...HTTP, name: "admin", port: 9000 }];
      await home.apply([service("web", { clusterIP: "None", selector: { app: "web" }, ports })]);
      await expect.poll(() => answersOf("http://web:9000"), POLL).toEqual(["pi-a", "pi-b"]);
    });

    it("is repaired after edits on both sides", async () => {
      const selector = ["--type=merge", '--patch={"spec":{"selector":{"app":"other"}}}'];
      const mirror =
        (await home.kubectl("get", "services", "--output=name")).match(/service\/web-offer-\w+/)?.[0] ?? "";
      await Promise.all([
        home.kubectl("patch", mirror, ...selector),
        edge.kubectl("patch", "service/web", ...selector),
      ]);
      await expect.poll(() => home.get(mirror), POLL).toMatchObject({ spec: { selector: { app: "web" } } });
      await expect.poll(() => edge.get("service/web"), POLL).not.toHaveProperty("spec.selector");
      await expect.poll(() => answersOf("http://web"), POLL).toEqual(["pi-a", "pi-b"]);
    });

    it("answers no other machine, although the firewall is off", async () => {
      await expect.poll(fromLaptop, POLL).toBe("blocked");
      await expect.poll(() => answersOf("http://web"), POLL).toEqual(["pi-a", "pi-b"]);
    });

    it("is on a pod network whose port admits only its own cluster", async () => {
      // The stand-in for K3s has no Flannel. systemd turns `$$` into `$`.
      const echo = `$$s = IO::Socket::INET->new(Proto => "udp", LocalPort => 8472); $$s->send("open") while $$s->recv($$_, 9)`;
      await mesh.machine("pi-b").run(["systemd-run", "perl", "-MIO::Socket::INET", "-e", echo]);
      const ask = `bash -c 'exec 3<>/dev/udp/${addressOf("pi-b")}/8472; echo >&3; timeout 3 head -c 4 <&3 || echo blocked'`;
      const from = (machine: string) => mesh.machine(machine).run(["sh", "-c", ask]);
      await expect.poll(() => from("pi-a"), POLL).toBe("open");
      expect((await from("pi-c")).trim()).toBe("blocked");
    });

    it("is filtered again by the unit that runs at boot", async () => {
      const unit = "pi-controller-cluster-filter.service";
      const script = `systemctl is-enabled ${unit}; nft delete table inet pi_controller_cluster; systemctl restart ${unit}`;
      await mesh.machine("pi-b").run(["sh", "-ec", script]);
      expect(await fromLaptop()).toBe("blocked");
    });

    it("passes the firewall from the other cluster, and from no other machine", async () => {
      const pictl = await logIn(mesh.machine("pi-c"), mesh.access);
      await pictl("security", "firewall", "try", "--nodes", "pi-a,pi-b", "--within-seconds", "600");
      await pictl("security", "firewall", "confirm", "--nodes", "pi-a,pi-b");
      expect(await fromLaptop()).toBe("blocked");
      await expect.poll(() => answersOf("http://web"), POLL).toEqual(["pi-a", "pi-b"]);
    });

    it("answers every machine on a port that an admin has added to the firewall", async () => {
      const port = `${(await offerOf("web"))?.ports[0]?.nodePort}/tcp`;
      const pictl = await logIn(mesh.machine("pi-c"), mesh.access);
      await pictl(
        "security",
        "firewall",
        "try",
        "--nodes",
        "pi-b",
        "--ports",
        port,
        "--within-seconds",
        "600",
      );
      await pictl("security", "firewall", "confirm", "--nodes", "pi-b");
      await expect.poll(fromLaptop, POLL).toBe("pi-b");
    });

    it.skipIf(skipWithout(capabilities.browser))(
      "is shown, offered and withdrawn on the cluster's page",
      async () => {
        const url = `https://${addressOf("pi-a")}:${PORT}/clusters/home`;
        const { page } = await openLoggedIn(cleanup, await launchBrowser(cleanup, laptop), url, mesh.access);
        await page
          .getByRole("row", { name: /default\/web home edge web\.default\.svc .* working/ })
          .waitFor();
        await page.getByRole("button", { name: "Offer a Service" }).click();
        await page.getByRole("textbox", { name: "Service", exact: true }).fill("missing");
        await expectAccessible(page, "the offer dialog");
        await page.getByRole("button", { name: "Offer", exact: true }).click();
        const row = page.getByRole("row", { name: /There is no Service default\/missing/ });
        await row.waitFor();
        await expectFits(page, "the offers");
        await row.getByRole("button", { name: /Withdraw/ }).click();
        await page.getByRole("dialog").getByRole("button", { name: "Withdraw" }).click();
        await row.waitFor({ state: "detached" });
        await page.close();
      },
    );

    it("answers every call after a node has died, even while Kubernetes counts on that node", async () => {
      // Without its controller manager, the cluster never notices.
      await mesh.machine("pi-a").run(["sh", "-c", "kill -STOP $(cat /run/k3s/controller.pid)"]);
      await mesh.machine("pi-b").pullPlug();
      await expect.poll(() => answersOf("http://web"), POLL).toEqual(["pi-a"]);
      await expect
        .poll(() => offerOf("web"), POLL)
        .toMatchObject({ state: "working", addresses: [addressOf("pi-a")] });
      expect(await home.kubectl("get", "node/pi-b", "--no-headers")).toMatch(/ Ready /);
      await mesh.machine("pi-a").run(["sh", "-c", "kill -CONT $(cat /run/k3s/controller.pid)"]);
    });

    it("leaves only the user's objects when it is withdrawn", async () => {
      for (const name of ["web", "dns"])
        await mesh.pictl("clusters", "service-offers", "delete", "home", "default", name, "edge");
      const namesIn = (admin: ClusterAdmin) =>
        admin.kubectl("get", "services,endpointslices", "--all-namespaces", "--output=name");
      await expect.poll(() => namesIn(edge), POLL).not.toMatch(/web|home-dns/);
      await expect.poll(() => namesIn(home), POLL).not.toContain("-offer-");
      expect((await namesIn(home)).split("\n")).toEqual(
        expect.arrayContaining(["service/web", "service/dns"]),
      );
      await expect
        .poll(() => mesh.machine("pi-a").run(["nft", "list", "table", "inet", "pi_controller_cluster"]), POLL)
        .not.toContain("tcp dport");
    });
  },
);
