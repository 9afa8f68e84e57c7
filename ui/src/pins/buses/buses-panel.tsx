import { shownHolder } from "@pi-controller/kubernetes/contract";
import type { I2cScan, NodeGpio } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { Ago } from "../../components/time.tsx";
import { usePinRights } from "../../context.ts";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { useSession } from "../../session/session-context.ts";
import type { PinsContext } from "../header-section.tsx";
import { i2cResource, kindOf, spiResource } from "../resource.ts";
import { type ScanCell, scanRows } from "./exchanges.ts";

export function BusesPanel({ context }: { readonly context: PinsContext }) {
  const { node, views, chosen, onChoose } = context;
  const holderOf = (resource: string) => {
    const view = views.find((each) => each.resource === resource && each.state === "granted");
    return view === undefined ? null : shownHolder(view).who;
  };
  return (
    <section class="panel" aria-label="Buses">
      <h2>Buses</h2>
      {node.i2cBuses.map((bus) => (
        <I2cBus
          key={bus}
          node={node}
          bus={bus}
          devices={views.flatMap(({ resource, state }) =>
            kindOf(resource) === "i2c" && resource.startsWith(`i2c-${bus}:`) && state === "granted"
              ? [resource]
              : [],
          )}
          holderOf={holderOf}
          chosen={chosen}
          onChoose={onChoose}
        />
      ))}
      {node.spiDevices.length > 0 && (
        <div class="bus">
          <h3>SPI</h3>
          <DeviceButtons
            resources={node.spiDevices.map(spiResource)}
            holderOf={holderOf}
            chosen={chosen}
            onChoose={onChoose}
          />
        </div>
      )}
    </section>
  );
}

interface I2cBusProperties {
  readonly node: NodeGpio;
  readonly bus: number;
  /** Devices of the bus that are reserved. */
  readonly devices: readonly string[];
  readonly holderOf: (resource: string) => string | null;
  readonly chosen: string | null;
  readonly onChoose: (resource: string) => void;
}

/** An I2C bus: what answers on it, and what of that is reserved. */
function I2cBus({ node, bus, devices, holderOf, chosen, onChoose }: I2cBusProperties) {
  const { client, lost } = useSession();
  const mayScan = usePinRights()("create");
  const submission = useSubmission();
  const [scan, setScan] = useState<I2cScan | null>(null);
  const found = scan === null ? [] : scan.addresses.map((address) => i2cResource(bus, address));
  const shown = [...new Set([...found, ...devices])].toSorted();
  return (
    <div class="bus">
      <div class="panel-title">
        <h3>I2C bus {bus}</h3>
        {mayScan && (
          <button
            type="button"
            disabled={lost.value || submission.busy || node.status === "unknown"}
            onClick={() => void submission.run(async () => setScan(await client.gpio.scan(node.node, bus)))}
          >
            {submission.busy ? "Scanning…" : `Scan bus ${bus}`}
          </button>
        )}
      </div>
      <SubmissionError of={submission} what="The scan failed" />
      {scan !== null && (
        <>
          <p class="muted" role="status">
            {answersText(scan.addresses.length)}, <Ago timestamp={scan.asOf} />. Devices that sleep, or that
            wait for a command first, may not respond.
          </p>
          <ScanTable
            bus={bus}
            answering={scan.addresses}
            reserved={new Set(devices.map((device) => Number(device.split(":")[1])))}
          />
        </>
      )}
      {shown.length > 0 ? (
        <DeviceButtons resources={shown} holderOf={holderOf} chosen={chosen} onChoose={onChoose} />
      ) : (
        scan === null && <p class="muted">No reserved devices on this bus. Scan the bus to find devices.</p>
      )}
    </div>
  );
}

function answersText(count: number): string {
  if (count === 0) return "No devices found";
  return count === 1 ? "1 device found" : `${count} devices found`;
}

interface DeviceButtonsProperties {
  readonly resources: readonly string[];
  readonly holderOf: (resource: string) => string | null;
  readonly chosen: string | null;
  readonly onChoose: (resource: string) => void;
}

function DeviceButtons({ resources, holderOf, chosen, onChoose }: DeviceButtonsProperties) {
  return (
    <ul class="devices">
      {resources.map((resource) => {
        const holder = holderOf(resource);
        return (
          <li key={resource}>
            <button type="button" aria-pressed={resource === chosen} onClick={() => onChoose(resource)}>
              {resource} {holder !== null && <small>reserved by {holder}</small>}
            </button>
          </li>
        );
      })}
    </ul>
  );
}

interface ScanTableProperties {
  readonly bus: number;
  readonly answering: readonly number[];
  readonly reserved: ReadonlySet<number>;
}

const meanings: Readonly<Record<ScanCell["state"], string>> = {
  outside: "",
  silent: "--",
  answers: "",
  reserved: "",
};

/** Addresses as `i2cdetect` draws them. */
function ScanTable({ bus, answering, reserved }: ScanTableProperties) {
  return (
    <div class="scan" tabIndex={0} role="group" aria-label={`Addresses on I2C bus ${bus}`}>
      <table>
        <thead>
          <tr>
            <td />
            {Array.from({ length: 16 }, (_, column) => (
              <th key={column} scope="col">
                {column.toString(16)}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {scanRows(answering, reserved).map((cells, row) => (
            <tr key={cells[0]?.address}>
              <th scope="row">{row}0</th>
              {cells.map(({ address, state }) => (
                <td key={address} class={`scan-${state}`}>
                  {state === "answers" || state === "reserved"
                    ? address.toString(16).padStart(2, "0") + (state === "reserved" ? "*" : "")
                    : meanings[state]}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {reserved.size > 0 && <p class="hint">* Reserved by you or others.</p>}
    </div>
  );
}
