import type { AppView } from "@pi-controller/apps/contract";
import { Button } from "../../../components/button.tsx";
import { Ago } from "../../../components/time.tsx";
import { useMay, useMayWithAuthority } from "../../../context.ts";
import { shownName } from "../../../format/names.ts";
import { useNodes } from "../../../session/session-context.ts";
import type { AppDialog } from "./dialogs.tsx";

interface Properties {
  readonly app: AppView;
  readonly onOpen: (dialog: AppDialog) => void;
}

/** What needs the user's attention, each with the button that deals with it. */
export function AppNotices({ app, onOpen }: Properties) {
  const isIdle = app.operation === null;
  const mayDeploy = useMay()("create", "apps") && isIdle;
  const mayCertify = useMayWithAuthority()("create", "apps") && isIdle;
  const nodes = useNodes();
  const own = nodes.filter(({ id }) => app.nodes.includes(id));
  const isLost =
    nodes.length > 0 &&
    app.nodes.length > 0 &&
    own.every(({ membership }) => membership.state === "dead" || membership.state === "left");
  if (isLost)
    return (
      <div class="warning app-notice" role="status">
        <p>
          <b>
            {own.length === 0
              ? "The app’s node has left the mesh."
              : `${own.map(shownName).join(", ")} ${own.length === 1 ? "is" : "are"} down.`}
          </b>{" "}
          {app.backedUpAt === null ? (
            "No backup of this app is known."
          ) : (
            <>
              You can restore the app on another node. Its last backup was made{" "}
              <Ago timestamp={app.backedUpAt} />.
            </>
          )}
        </p>
        {mayDeploy && (
          <Button text="Restore on another node" look="primary" onClick={() => onOpen({ kind: "restore" })} />
        )}
      </div>
    );
  const hasFailedUpdate = app.instances.some(({ services }) => services.some((each) => each.hasFailedUpdate));
  const problems = new Set([app.problem, ...(app.backupRisks ?? []).map(({ message }) => message)]);
  return (
    <>
      {[...problems].map(
        (problem) =>
          problem !== null && (
            <p key={problem} class="warning app-text" role="status">
              {problem}
            </p>
          ),
      )}
      {app.hasNewerImage && (
        <div class="notice app-notice">
          <p>
            A newer image is available{hasFailedUpdate && ", but the update to it failed and was rolled back"}
            .
          </p>
          {mayDeploy && (
            <Button
              text={hasFailedUpdate ? "Try again" : "Update now"}
              onClick={() => onOpen({ kind: "update" })}
            />
          )}
        </div>
      )}
      {app.web !== null && !app.isCertified && (
        <div class="notice app-notice">
          <p>Browsers warn about {app.name}.local, because it has no certificate from the mesh yet.</p>
          {mayCertify && <Button text="Get a certificate" onClick={() => onOpen({ kind: "certify" })} />}
        </div>
      )}
    </>
  );
}
