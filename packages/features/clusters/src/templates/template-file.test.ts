import { describe, expect, it } from "vitest";
import { clusterRecord } from "../testing/members.fixture.ts";
import { builtInTemplates } from "./built-in.ts";
import { differences } from "./differences.ts";
import { clusterTemplateOf, fixedChanges } from "./fixed-settings.ts";
import { unknownSettingWarnings } from "./read-settings.ts";
import { EMPTY_TEMPLATE, registriesText, settingsFor, type Template } from "./template.ts";
import { manifestFilesOf, readTemplateFile, templateFileText } from "./template-file.ts";

async function read(body: string, files: Record<string, string> = {}, current?: Template): Promise<Template> {
  return (await readTemplateFile({ source: `name: mine\n${body}`, files }, () => current)).template;
}

const configMap = (name: string) => `apiVersion: v1\nkind: ConfigMap\nmetadata: { name: ${name} }\n`;
const LOGIN = "registries: { configs: { nas.local: { auth: { username: ada, password: 'hunter 2' } } } }\n";

it("reads a template and a manifest that begin with a byte order mark", async () => {
  const source = "\uFEFFname:mine\nmanifests: [notes.yaml]\n";
  const files = { "notes.yaml": `\uFEFF${configMap("notes")}` };
  expect(await readTemplateFile({ source, files }, () => undefined)).toMatchObject({
    name: "mine",
    template: { manifests: [{ name: "notes", text: configMap("notes") }] },
  });
});

describe("the settings of a template", () => {
  it("give each role its own on top of those for all nodes", async () => {
    const template = await read(`
all: { kubelet-arg: max-pods=20, debug: yes }
server: { kubelet-arg: [v=2], debug: no }`);
    expect(settingsFor(template, "server")).toEqual({ "kubelet-arg": ["max-pods=20", "v=2"], debug: false });
    expect(settingsFor(template, "agent")).toEqual({ "kubelet-arg": ["max-pods=20"], debug: true });
  });

  it.each([
    ["write-kubeconfig-mode: 0640", { "write-kubeconfig-mode": "0640" }],
    ["disable: traefik, metrics-server", { disable: ["traefik", "metrics-server"] }],
    ["tls-san+: [k3s.example.org]", { "tls-san": ["k3s.example.org"] }],
    ["Kubelet_Arg: --max-pods=20", { "kubelet-arg": ["max-pods=20"] }],
    [
      "kubelet-arg: system-reserved=cpu=1,memory=1Gi",
      { "kubelet-arg": ["system-reserved=cpu=1,memory=1Gi"] },
    ],
    [
      "node-label: topology.kubernetes.io/zone=barn, node.kubernetes.io/pool=",
      { "node-label": ["topology.kubernetes.io/zone=barn", "node.kubernetes.io/pool="] },
    ],
    ["service-node-port-range: 30000-30100", { "service-node-port-range": "30000-30100" }],
    ["new-switch: true", { "new-switch": "true" }],
    ["new-part-arg: --limits=a,b", { "new-part-arg": ["limits=a,b"] }],
    ["kube-controller-arg: v=2", { "kube-controller-manager-arg": ["v=2"] }],
  ])("may be written as %s", async (line, expected) => {
    expect((await read(`server:\n  ${line}`)).server).toEqual(expected);
  });

  it.each([
    ["token: x", "server.token cannot be set: Pi-Controller decides how nodes join"],
    ["t: x", "server.t cannot be set: Pi-Controller decides how nodes join"],
    ["token+: x", "server.token+ cannot be set"],
    ["--data_dir: /mnt", "usual places"],
    ["cluster-init: true", "chooses the datastore"],
    ["datastore-endpoint: postgres://db", "chooses the datastore"],
    ["etcd-s3-secret-key: x", "add a backup target"],
    ["node-name: pi", "its own name"],
    ["write-kubeconfig: /home/pi/config", "usual places"],
    ["write-kubeconfig-mode: 644", "every job on a server could take over the cluster"],
    ["cluster-cidr: 10.0.0.0/16", "--network.pod-cidr"],
    ["kubelet-arg: hostname-override=pi", "cannot set hostname-override"],
    ["kubelet-arg: --root_dir=/mnt", "cannot set root-dir"],
    ["kubelet-arg: node-labels+=a=b", "cannot set node-labels"],
    ["kubelet-arg: feature-gates=A=true,DynamicResourceAllocation=false", "pods get their pins"],
    ["kubelet-arg: max-pods 20", "must look like flag=value"],
    ["kube-apiserver-arg: [etcd-servers=https://db]", "cannot set etcd-servers"],
    ["kube-controller-arg: cluster-cidr=10.0.0.0/8", "cannot set cluster-cidr"],
    ["etcd-arg: initial-cluster-state=new", "cannot set initial-cluster-state"],
    ["node-label: a=b,pi-controller.io/gpio=true", "Pi-Controller sets those labels"],
    ["node-label: node-role.kubernetes.io/worker=true", "Use kubectl label"],
    ["node-label: kubernetes.io/role=worker", "Use kubectl label"],
    ["node-label: storage.k8s.io/fast=true", "Use kubectl label"],
    ["node-label: kubernetes.io/hostname=pi", "each node sets its own"],
    ["node-label: Example.org/shelf=upper", "a domain name in lower case"],
    ["node-label: a/b/c=d", "must look like key=value"],
    ["node-label: shelf=upper-", "start and end with a letter or digit"],
    ["service-node-port-range: 80-32767", "within 30000-32767"],
    ["service-node-port-range: 30000-40000", "within 30000-32767"],
    ["kube-apiserver-arg: service-node-port-range=80-32767", "set it directly under server"],
    ["node-taint: gpu=true", "key=value:NoSchedule"],
    ["kubelet-args: [v=2]", "is not a setting of K3s. Did you mean “kubelet-arg”?"],
    ["disable: [trafik]", "Did you mean “traefik”?"],
    ["tokn: x", "Did you mean “token”?"],
    ["new-part-password: x", "looks like a secret"],
    ["manifests: [a.yaml]", "check its indentation"],
    ["flannel-backend: ipsec", "must be one of vxlan"],
    ["secrets-encryption: maybe", "must be true or false"],
    ["flannel-iface:", "has no value"],
    ["{ disable: traefik, disable+: coredns }", "server.disable is set twice"],
  ])("must not include %s", async (line, message) => {
    await expect(read(`server:\n  ${line}`)).rejects.toThrow(message);
  });

  it("get a warning only for the keys and values that are unknown", async () => {
    const template = await read(`
server: { disable: [gateway-api-crd, new-chart], helm-controller-arg: threads=1, new-switch: true }`);
    expect(unknownSettingWarnings(template).map((warning) => warning.split(" is unknown")[0])).toEqual([
      "new-chart in server.disable",
      "server.new-switch",
    ]);
  });

  it("are checked all at once, each with its line", async () => {
    await expect(
      read("agent:\n  disable: traefik\n  token: hunter2\nall:\n  tls-san: a"),
    ).rejects.toHaveProperty(
      "message",
      [
        "Line 3: agent.disable is only for servers: move it under server",
        "Line 4: agent.token cannot be set: Pi-Controller decides how nodes join, and keeps the tokens",
        "Line 6: all.tls-san is only for servers: move it under server",
      ].join("\n"),
    );
  });
});

describe("a template file", () => {
  it.each([
    ["name: a\nimage: a:1\nport: 80", "pictl apps apply"],
    ["devices: []", "pictl apply -f"],
    [configMap("a"), "a Kubernetes manifest"],
    ["name: a\nkubelet-arg: [v=2]", "kubelet-arg must be indented under server, agent or all"],
    ["mirrors: {}", "mirrors must be indented under registries"],
    ["server: {}", "name is missing"],
    ["name: none", "stands for no template"],
    ["name: a\nservers: {}", "Did you mean “server”?"],
    ["# nothing", "must have a name"],
  ])("is not %j", async (source, message) => {
    await expect(readTemplateFile({ source, files: {} }, () => undefined)).rejects.toThrow(message);
  });

  it("is printed without secrets, in a form that applies as the same template", async () => {
    const template = await read(`${LOGIN}all: { v: 2 }\nmanifests: [a.yaml]`, { "a.yaml": configMap("a") });
    const source = templateFileText({ name: "mine", description: "", template });
    expect(source).not.toMatch(/hunter|ConfigMap/);
    expect((await readTemplateFile({ source, files: {} }, () => template)).template).toEqual(template);
  });

  it.each(builtInTemplates)(
    "can be made from the built-in $name",
    async ({ description, name, template }) => {
      const source = templateFileText({ description, name, template });
      expect((await readTemplateFile({ source, files: {} }, () => undefined)).template).toEqual(template);
    },
  );
});

describe("the registries of a template", () => {
  it("become a registries.yaml, with the empty entries that K3s allows", async () => {
    const template = await read(`
registries:
  mirrors:
    "*":
    docker.io: { endpoint: "http://nas.local:5000" }
  configs:
    nas.local:5000:
      auth: { username: ada, password: 007 }
      tls: { ca_file: /etc/ssl/nas.pem, key_file: }`);
    expect(JSON.parse(registriesText(template) ?? "")).toEqual({
      mirrors: { "*": {}, "docker.io": { endpoint: ["http://nas.local:5000"] } },
      configs: {
        "nas.local:5000": {
          auth: { username: "ada", password: "007" },
          tls: { ca_file: "/etc/ssl/nas.pem" },
        },
      },
    });
  });

  it.each([
    ["mirrors: { docker.io: { endpoint: 'https://ada:hunter2@nas' } }", "must not contain a login"],
    ["configs: { 'https://ada:hunter2@nas': {} }", "must have keys such as docker.io"],
    ["mirrors: { docker.io: { endpoints: [] } }", "Did you mean “endpoint”?"],
    ["configs: { nas: { tls: { key_file: hunter2 } } }", "absolute path"],
    ["configs:\n    nas:\n      auth:\n        password: hunter2 #1", "put it in single quotes"],
    ["configs: { nas: { auth: { password: (unchanged) } } }", "has none yet"],
  ])("must not include %j, and the error quotes no secret", async (line, message) => {
    const error = await read(`registries:\n  ${line}`).catch(String);
    expect(error).toContain(message);
    expect(error).not.toContain("hunter2");
  });
});

describe("the manifests of a template", () => {
  it("come from files and from blocks of text", async () => {
    const body = `manifests:\n  - cni/Calico_v3.yaml\n  - name: inline\n    content: |\n      ${configMap("b").replaceAll("\n", "\n      ")}`;
    const text = `# Generated\r\n---\r\n${configMap("a")}---\n# Nothing\n---\n`;
    expect(manifestFilesOf(`name: a\n${body}`)).toEqual(["cni/Calico_v3.yaml"]);
    expect((await read(body, { "cni/Calico_v3.yaml": text })).manifests).toMatchObject([
      { name: "calico-v3", text, objects: ["ConfigMap a"] },
      { name: "inline", objects: ["ConfigMap b"] },
    ]);
  });

  it("may have an object that is too large to parse on the main thread", async () => {
    const large = `${configMap("a")}data: { text: ${"x".repeat(20_000)} }\n`;
    const { manifests } = await read("manifests: a.yaml", { "a.yaml": large });
    expect(manifests[0]?.objects).toEqual(["ConfigMap a"]);
  });

  it("may have a megabyte of objects", async () => {
    const one = `${configMap("a")}data: { text: ${"x".repeat(10_000)} }\n---\n`;
    const { manifests } = await read("manifests: a.yaml", { "a.yaml": one.repeat(100) });
    expect(manifests[0]?.objects).toHaveLength(100);
  });

  it.each([
    ["a missing file", {}, "a.yaml, which was not sent"],
    ["a web page", { "a.yaml": "<html>Not found</html>" }, "without apiVersion, kind or metadata.name"],
    ["a syntax error", { "a.yaml": `${configMap("a")}---\nkind: a\n\tb: c` }, "not valid YAML at its line"],
    ["an empty file", { "a.yaml": "---\n" }, "has no objects"],
    ["too much text", { "a.yaml": "#".repeat(4 * 1024 ** 2 + 1) }, "4 MiB in all"],
  ])("must not include %s", async (_, files, message) => {
    await expect(read("manifests: [a.yaml]", files)).rejects.toThrow(message);
  });
});

it("describes a change without the passwords, and says what becomes of objects", async () => {
  const before = await read(`${LOGIN}all: { v: 1, kubelet-arg: [a=1] }\nmanifests: [a.yaml, b.yaml]`, {
    "a.yaml": `${configMap("a")}---\n${configMap("old")}`,
    "b.yaml": configMap("b"),
  });
  const after = await read(
    `${LOGIN.replace("2", "3")}all: { v: 2, kubelet-arg: [a=2] }\nmanifests: [a.yaml]`,
    {
      "a.yaml": configMap("a"),
    },
  );
  expect(differences(before, after)).toEqual([
    "Change all.v from 1 to 2",
    "Remove a=1 from all.kubelet-arg",
    "Add a=2 to all.kubelet-arg",
    "Change registries.configs.nas.local.auth.password",
    "Remove the manifest b. What it has created stays in the cluster: ConfigMap b",
    "Change the manifest a. K3s deletes ConfigMap old",
  ]);
  expect(differences(EMPTY_TEMPLATE, after).join()).not.toContain("hunter");
});

describe("a running cluster", () => {
  const revisionOf = async (body: string) => ({ name: "mine", revision: "", template: await read(body) });

  it.each([
    ["server: { secrets-encryption: true }", "server.secrets-encryption cannot change from false to true"],
    ["server: { flannel-backend: none }", "server.flannel-backend cannot change from vxlan to none"],
    ["server: { disable: servicelb }", "servicelb cannot change from enabled to disabled"],
    ["agent: { node-taint: 'a=b:NoSchedule' }", "Use kubectl taint"],
  ])("cannot get %s", async (body, message) => {
    expect(fixedChanges(clusterRecord(), await revisionOf(body))).toEqual([expect.stringContaining(message)]);
  });

  it("can get a template that only repeats its fixed settings", async () => {
    const next = await revisionOf(
      "server: { flannel-backend: vxlan, disable: servicelb, cluster-domain: cluster.local, embedded-registry: no }",
    );
    expect(fixedChanges(clusterRecord({ disable: ["servicelb"] }), next)).toEqual([]);
  });

  it("cannot lose a fixed setting with its template", async () => {
    const template = clusterTemplateOf(await revisionOf("server: { secrets-encryption: true }"));
    expect(fixedChanges(clusterRecord({ template }), undefined)).toHaveLength(1);
  });

  it.each(builtInTemplates)("can get the built-in $name", (builtIn) => {
    expect(fixedChanges(clusterRecord(), builtIn)).toEqual([]);
  });
});
