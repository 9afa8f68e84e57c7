import { describe, expect, it } from "vitest";
import { deploymentRequestSchema, type Package } from "../model.ts";
import { findPackage } from "../package-rules.ts";
import { exportFile } from "./export.ts";
import { parseFile } from "./file.ts";

const APP = "name: kuma\nimage: kuma:1\n";
const DATA = { name: "data", path: "/app/data", sizeBytes: 2 ** 30 };

function parse(text: string, ...stored: Package[]) {
  const file = parseFile(text, (name, version) => findPackage(stored, name, version));
  const request = deploymentRequestSchema.parse(file.deployments[0]);
  return { request, web: request.functions[0], stored: file.package };
}

describe("volumes", () => {
  it.each([
    "volumes: [data:/app/data]",
    "volumes: Data:/app//data/",
    "volumes:\r\n  - 'data:/app/data:rw'\r\n",
    "volumes:\n  - data: /app/data",
    "volumes:\n  data: /app/data",
    "volumes: [{name: data, path: /app/data, size: 1Gi}]",
  ])("can be written as %j", (text) => {
    expect(parse(APP + text).web?.volumes).toEqual([DATA]);
  });

  it("are named after their path by default", () => {
    expect(parse(`${APP}volumes: [/app/data]`).web?.volumes).toEqual([{ ...DATA, name: "app-data" }]);
  });

  it("leave no trace in a record if there are none", () => {
    expect(JSON.stringify(parse(`${APP}volumes: []\nhost:`).request)).not.toMatch(/volumes|host|tls/);
  });

  it.each([
    ["[./data:/data]", "Line 3: volumes[0] names a folder of the node"],
    ["[/srv/data:/data]", "names a folder of the node"],
    ["[data]", "needs an absolute path"],
    ["['data:']", "needs an absolute path"],
    ["[data:/a/../b]", "needs an absolute path"],
    ["[data:/]", "cannot be mounted at /"],
    ["[data:/dev/shm]", "cannot be mounted at /"],
    ["[':/data']", "needs a name"],
    ["[my data:/data]", "needs a name"],
    ["[data:/data:ro]", "takes no options"],
    ["[a:/data, b:/data/]", "volumes[1] repeats another volume's path"],
    ["[my_data:/a, my-data:/b]", "volumes[1] repeats the name my-data"],
    ["[{name: data}]", "needs the field path"],
    ["[{path: /data, size: 5}]", "volumes[0].size must be a size"],
    ["[/data]\nmin_replicas: 2", "has volumes, which allow only one replica"],
    ["[/data]\nmax_replicas: 2", "has volumes, which allow only one replica"],
  ])("are refused as %j", (text, message) => {
    expect(() => parse(`${APP}volumes: ${text}`)).toThrow(message);
  });
});

describe("a host", () => {
  it.each([
    ["Kuma.Example.com.", "kuma.example.com"],
    ["küche.example", "xn--kche-0ra.example"],
  ])("typed as %s is stored as %s", (typed, host) => {
    expect(parse(`${APP}host: ${typed}`).web?.host).toBe(host);
  });

  it.each([
    ["host: https://kuma.example", "Line 3: host must be only a host name"],
    ["host: kuma.example:8080", "must be only a host name"],
    ["host: 192.168.1.5", "not an IP address"],
    ["host: '*.example.com'", "must be one host name"],
    ["host: a.example, b.example", "must be one host name"],
    ["host: my_app.example", "must be one host name"],
    ["host: kuma.example\nprotocol: grpc", "needs protocol: http"],
    ["tls_secret: kuma", "has a tls_secret, but no host"],
  ])("is refused as %j", (text, message) => {
    expect(() => parse(APP + text)).toThrow(message);
  });
});

describe("an exported file", () => {
  const FULL = `${APP}volumes: [data:/app/data, {path: /logs, size: 5Gi}]\nhost: kuma.example\ntls_secret: kuma`;

  it("has the volumes and the host", () => {
    const { request, stored } = parse(FULL);
    expect(parse(exportFile(request, stored)).request).toEqual(request);
  });

  it("clears what the deployment has cleared of its package", () => {
    const stored = parse(FULL).stored as Package;
    const override = "{function_key: web, provision_config: {volumes: [], host: ''}}";
    const { request, web } = parse(`key: other\npackage_name: kuma\nfunctions: [${override}]`, stored);
    expect([web?.volumes, web?.host, web?.tlsSecret]).toEqual([undefined, undefined, undefined]);
    expect(parse(exportFile(request, stored), stored).request).toEqual(request);
  });
});
