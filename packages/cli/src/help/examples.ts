import { type Command, nounOf, verbOf } from "../commands.ts";
import { type Field, fieldsOf, isNeeded, type ValueType } from "../input/fields.ts";

const ULID = "01JBQ6ZK3V8X2M4N5P7R9S0T1W";
const K3S = "v1.37.2+k3s1";

/** The arguments of a typical call, by procedure, where the sample values below do not make a useful one. */
const examples: Readonly<Record<string, string>> = {
  "api-tokens.create": "deploy 90d",
  "audit.list": "--node kitchen --actor mona",
  "backups.add-target": "kitchen folder /media/usb",
  "backups.create-kit": "> kit.txt",
  "backups.download": `${ULID} > home.age`,
  "backups.download-cluster": `${ULID} > lab.age`,
  "backups.restore-part": `${ULID} settings --dry-run`,
  "backups.schedule": "24h 14",
  "backups.upload-cluster": "lab lab.age",
  "client-certificates.issue": "mona sensor --expires-in 365d --file request.yaml",
  "clusters.create": "home kitchen porch garden --dry-run",
  "clusters.kubeconfig": "home > ~/.kube/config",
  "clusters.update": "home 'Home automation'",
  "events.list": "--node kitchen --since 10m",
  "firewall.try": "-l room=garden --within 2m",
  "join-tokens.create": "24h 5 --label garden",
  "k3s-releases.confirm": `${K3S} "$(sha256sum k3s-arm64 | cut -c-64)"`,
  "k3s-releases.upload": `${K3S} k3s-arm64`,
  "mesh-address.set": "192.168.1.50",
  "nodes.list": "-l room=garden",
  "nodes.logs": "kitchen --since 10m",
  "nodes.metrics": "kitchen --since 5m",
  "nodes.register": "192.168.1.30 --name printer",
  "nodes.test-pins": "kitchen GPIO23 GPIO24",
  "nodes.update": "kitchen --labels room=kitchen",
  "pin-policy.set": "--on-over-temperature stop",
  "pin-quotas.set": "garden --pins 4",
  "pins.changes": "--node kitchen",
  "pins.i2c": "kitchen i2c-1:0x48 read,length=2",
  "pins.reserve": "kitchen GPIO17 output --ttl 30s",
  "pins.scan-i2c": "kitchen 1",
  "pins.spi": "kitchen spi-0.0 0x01,0x80,0x00",
  "pins.stop-all": "--reason 'Water leak'",
  "pins.transfer": "kitchen GPIO17 mona",
  "pins.write-batch": "kitchen/GPIO17,value=high porch/GPIO17,value=low",
  "roles.put": "gardener get,list,resources=gpio",
  "upgrades.delete": "0.1.0",
  "upgrades.upload": "pi-controller_0.2.0_arm64.deb",
  "users.create": "mona monitor",
  "users.update": "mona --roles admin",
};

/** Sample values by the kind of object that is referred to, or else by flag. */
const samples: Readonly<Record<string, string>> = {
  "API token": "deploy",
  "backup target": "/media/usb",
  backup: ULID,
  "client certificate": "sensor",
  cluster: "home",
  "join token": "garden",
  "K3s release": K3S,
  "lost node": "porch",
  machine: "raspberrypi",
  node: "kitchen",
  operation: ULID,
  "pending node": "porch",
  quota: "garden",
  role: "gardener",
  session: "4f9c2a7be1d03c58",
  user: "mona",
  address: "192.168.1.30",
  code: "ABCD-EFGH",
  version: K3S,
};

/** A command line that shows how the command is typically used. */
export function exampleOf(command: Command): string {
  const { name } = command;
  const { flags, positional } = fieldsOf(command);
  const generated = [
    ...positional.map((field) => sampleOf(field, field.type)),
    ...flags.filter(isNeeded).map((field) => `--${field.flag} ${sampleOf(field, field.type)}`),
  ];
  return `pictl ${nounOf(name)} ${verbOf(name)} ${examples[name] ?? generated.join(" ")}`.trimEnd();
}

function sampleOf(field: Field, type: ValueType): string {
  if (type.kind === "list") return sampleOf(field, type.of);
  if (type.kind === "object" && type.fields[0] !== undefined) return sampleOf(field, type.fields[0].type);
  if (type.kind === "reservation") return "kitchen GPIO17";
  if (type.kind === "pin value") return "high";
  if (type.kind === "switch") return "yes";
  if (type.kind === "choice") return type.choices[0] ?? "";
  return samples[type.kind === "reference" ? type.to : field.flag] ?? field.flag.toUpperCase();
}
