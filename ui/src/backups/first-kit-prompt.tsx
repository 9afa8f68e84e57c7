import { useState } from "preact/hooks";
import { lazyDialog } from "../components/pages.tsx";
import { takeNewMesh } from "../identity/new-mesh.ts";

const CreateKitDialog = lazyDialog(async () => (await import("./kit-dialogs.tsx")).CreateKitDialog);

/** Opens the emergency kit's dialog once, in the tab that has just created the mesh. */
export function FirstKitPrompt() {
  const [newMesh, setNewMesh] = useState(takeNewMesh);
  if (newMesh === null) return null;
  return (
    <CreateKitDialog
      isFirst
      knownPassword={newMesh.password}
      onDone={() => {}}
      onClose={() => setNewMesh(null)}
    />
  );
}
