import type { RootAccess } from "@pi-controller/hosts";
import { removeUnit, runChecked, startUnit, UNIT_FOLDER, UNIT_MARK } from "@pi-controller/hosts";
import { type K3sLayout, k3sLayout, roles, unitOf } from "@pi-controller/hosts/k3s";
import { deviceNameSchema, type PodDevices } from "../contract/k3s-schemas.ts";

/** The name of the peer's driver in Kubernetes. */
export const DEVICE_DRIVER = "pins.pi-controller.io";
/** The kind in the Container Device Interface, where a device is named like `pi-controller.io/pin=gpio17`. */
export const DEVICE_KIND = "pi-controller.io/pin";
const DEVICES_FILE = "/etc/cdi/pi-controller.json";
const UNIT = "pi-controller-kubelet";
/** The peer's data directory in the Debian package. */
const PEER_DIRECTORY = "/var/lib/pi-controller";
/** Each further pod on an I2C bus gets a device of its own, such as `i2c-1-share2`. Its containers see it as `i2c-1`. */
const SHARE_SUFFIX = /-share\d+$/;

/** The directories are in the peer's data directory, so that a container's mount survives a restart of the peer. */
export function podDevicesIn(peerDirectory = PEER_DIRECTORY): PodDevices {
  const directory = `${peerDirectory}/kubernetes`;
  return {
    registration: `${directory}/registration.sock`,
    driver: `${directory}/driver.sock`,
    // Running pods have these folders mounted, so they must not move.
    ofDevice: (name) =>
      `${SHARE_SUFFIX.test(name) ? `${directory}-shares` : directory}/${deviceNameSchema.parse(name)}`,
  };
}

export async function offerDevices(access: RootAccess, names: readonly string[]): Promise<void> {
  const layout = await k3sLayout(access);
  const places = podDevicesIn(access.peerDirectory);
  const files = [
    [DEVICES_FILE, `${JSON.stringify(deviceSpecification(places, names), undefined, 2)}\n`],
    [`${UNIT_FOLDER}/${UNIT}.socket`, socketUnit(layout)],
    [`${UNIT_FOLDER}/${UNIT}.service`, serviceUnit(places)],
  ] as const;
  let isNew = false;
  for (const [path, text] of files) {
    if ((await access.read(path)) === text) continue;
    await access.write(path, text, 0o644);
    isNew ||= path !== DEVICES_FILE;
  }
  if (isNew) await runChecked(access, "systemctl", ["daemon-reload"]);
  await runChecked(access, "systemctl", ["enable", `${UNIT}.socket`]);
  // Must not block: the socket waits for the peer to start, and the peer may be waiting for this action.
  await startUnit(access, `${UNIT}.socket`);
}

export async function withdrawDevices(access: RootAccess): Promise<void> {
  await removeUnit(access, `${UNIT}.socket`);
  await removeUnit(access, `${UNIT}.service`);
  await access.remove(DEVICES_FILE);
}

/**
 * Describes what a container gets with each device, following SPEC.md of the CNCF's container-device-interface. 0.3.0
 * is the oldest version that containerd accepts.
 */
export function deviceSpecification(places: Pick<PodDevices, "ofDevice">, names: readonly string[]) {
  return {
    cdiVersion: "0.3.0",
    kind: DEVICE_KIND,
    devices: names.map((name) => {
      const visibleName = name.replace(SHARE_SUFFIX, "");
      const containerPath = `/run/pins/${visibleName}`;
      const options = ["rbind", "ro", "nosuid", "nodev", "noexec"];
      return {
        name,
        containerEdits: {
          env: [`${visibleName.toUpperCase().replaceAll("-", "_")}_SOCKET=${containerPath}/socket`],
          mounts: [{ hostPath: places.ofDevice(name), containerPath, options }],
        },
      };
    }),
  };
}

/**
 * Only root can write to the kubelet's directory, so systemd listens there, and only while the peer runs. The kubelet
 * waits minutes before it retries a driver that did not answer, but connects to a new socket at once.
 */
function socketUnit({ adopted, kubeletFolder }: K3sLayout): string {
  const registration = `${kubeletFolder}/plugins_registry/${DEVICE_DRIVER}-reg.sock`;
  return `${UNIT_MARK}
[Unit]
Description=Where the kubelet finds the pins of Pi-Controller
BindsTo=pi-controller.service
After=pi-controller.service
# A kubelet that starts first cannot prepare the claims of its pods.
Before=${adopted?.unit ?? roles.map(unitOf).join(" ")}
# Sockets come before all services otherwise.
DefaultDependencies=no

[Socket]
ListenStream=${registration.replaceAll("%", "%%")}
SocketMode=0600
RemoveOnStop=yes

[Install]
WantedBy=pi-controller.service
`;
}

function serviceUnit({ registration }: PodDevices): string {
  return `${UNIT_MARK}
[Unit]
Description=Brings the kubelet to Pi-Controller
Requires=${UNIT}.socket
After=${UNIT}.socket

[Service]
ExecStart=/usr/lib/systemd/systemd-socket-proxyd --exit-idle-time=30s ${registration}
User=pi-controller
Group=pi-controller
NoNewPrivileges=yes
PrivateNetwork=yes
ProtectSystem=strict
RestrictAddressFamilies=AF_UNIX
`;
}
