import { createReportUrl, getReportUrl, revokeReportUrl } from "@pi-controller/devices/contract";
import { savePending } from "@pi-controller/schema/save-pending";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { CopyField } from "../../components/copy-field.tsx";
import { Ago } from "../../components/time.tsx";
import { useClient, useMay } from "../../context.ts";
import { FormDialog } from "../../forms/form.tsx";
import { useLoaded } from "../../session/session-context.ts";

/** Creates and revokes a sensor's report URL. */
export function ReportUrl({ name }: { readonly name: string }) {
  const client = useClient();
  const mayEdit = useMay()("update", "devices", name);
  /** Null after it was revoked here. */
  const [url, setUrl] = useState<string | null>();
  const status = useLoaded(() => client.call(getReportUrl, { name }), [url]).value;
  const [isAsking, setAsking] = useState(false);
  if (status === null || !mayEdit) return null;
  if (status.pendingRevocation !== undefined) {
    const { nodeName, since } = status.pendingRevocation;
    return (
      <p class="warning" role="status">
        The revocation of its report URL is pending until {nodeName} is back. It was requested{" "}
        <Ago timestamp={since} />.
      </p>
    );
  }
  const exists = url === undefined ? status.exists : url !== null;
  const action = exists ? "Revoke" : "Create";
  const submit = async (): Promise<void> => {
    setUrl(
      exists
        ? await savePending((field) => client.call(revokeReportUrl, { name, ...field }))
        : (await client.call(createReportUrl, { name })).url,
    );
    setAsking(false);
  };
  return (
    <>
      <p>
        A Shelly, Tasmota or weather station needs a report URL.
        {exists && (url ? " Copy it now: it is shown only once." : ` ${status.createdBy} has created one.`)}
        {url === undefined && status.problem && ` ${status.problem}.`}
      </p>
      {url && <CopyField label="Report URL" text={url} autoFocus={false} />}
      <div>
        <Button text={`${action} report URL`} onClick={() => setAsking(true)} />
      </div>
      {isAsking && (
        <FormDialog
          title={`${action} the report URL?`}
          action={action}
          busyText="Saving…"
          danger={exists}
          onSubmit={submit}
          onClose={() => setAsking(false)}
        >
          <p>
            {exists
              ? "The device that uses it can then no longer report."
              : "It works without encryption. Anyone who learns it can report values to this sensor, and so trigger its rules."}
          </p>
        </FormDialog>
      )}
    </>
  );
}
