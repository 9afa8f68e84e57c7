import type { DeviceAlarm } from "@pi-controller/device-model";
import { Icon } from "../components/icon.tsx";
import { Ago } from "../components/time.tsx";
import "./alarms.css";

type Alarm = Omit<DeviceAlarm, "rule">;

/** The raised alarms of a device or a rule. @param brief leaves out since when, for a tile */
export function Alarms({
  alarms = [],
  brief = false,
}: {
  readonly alarms: readonly Alarm[] | undefined;
  readonly brief?: boolean;
}) {
  return (
    <>
      {alarms.map(({ severity, since, title }) => (
        <p key={`${since} ${title}`} class={`alarm alarm-${severity}${brief ? " alarm-brief" : ""}`}>
          <Icon name={severity === "info" ? "info" : "suspect"} />
          <span>
            <span class="visually-hidden">Alarm: </span>
            <strong>{title}</strong>
            {!brief && (
              <>
                {" "}
                · raised <Ago timestamp={since} />
              </>
            )}
          </span>
        </p>
      ))}
    </>
  );
}
