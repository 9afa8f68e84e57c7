import { type DeploymentView, deleteDeployment } from "@pi-controller/deployments/contract";
import { useState } from "preact/hooks";
import { useClient } from "../context.ts";
import { Checkbox } from "../forms/fields.tsx";
import { FormDialog } from "../forms/form.tsx";
import { navigate } from "../route/location.ts";

interface Properties {
  readonly deployment: DeploymentView;
  readonly onClose: () => void;
}

export function DeleteDeploymentDialog({ deployment, onClose }: Properties) {
  const { id } = deployment;
  // The class of a deleted deployment is unknown, and its objects may still be there.
  const mayHaveObjects = deployment.class?.state !== null;
  const mayHaveVolumes = deployment.class === null || deployment.functions.some(({ volumes }) => volumes);
  const client = useClient();
  const [deleteObjects, setDeleteObjects] = useState(false);
  const [deleteVolumes, setDeleteVolumes] = useState(false);
  return (
    <FormDialog
      title={`Delete ${id}?`}
      action="Delete deployment"
      busyText="Deleting…"
      danger
      onSubmit={() =>
        client.call(deleteDeployment, { id, deleteObjects, ...(deleteVolumes && { deleteVolumes }) })
      }
      onDone={() => navigate("deployments")}
      onClose={onClose}
    >
      <p>
        It stops in all clusters.
        {mayHaveObjects &&
          " Its stored objects are kept for a later deployment of the same name, unless you delete them too."}
        {mayHaveVolumes &&
          " Its volumes are kept for a later deployment of the same name, unless you delete them too."}
      </p>
      {mayHaveObjects && (
        <Checkbox value={deleteObjects} onChange={setDeleteObjects}>
          Also delete its stored objects permanently
        </Checkbox>
      )}
      {mayHaveVolumes && (
        <Checkbox value={deleteVolumes} onChange={setDeleteVolumes}>
          Also delete the files in its volumes permanently
        </Checkbox>
      )}
    </FormDialog>
  );
}
