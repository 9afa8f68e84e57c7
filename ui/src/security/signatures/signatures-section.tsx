import { listSignatures, type Renewal, type SignatureView } from "@pi-controller/signatures/contract";
import { countRecords } from "@pi-controller/signatures/contract/texts";
import { useState } from "preact/hooks";
import { Button } from "../../components/button.tsx";
import { LoadedContent } from "../../components/loaded-content.tsx";
import { List, Section } from "../../components/panel.tsx";
import { Checkbox, InlineSelect } from "../../forms/fields.tsx";
import { useLoaded } from "../../session/session-context.ts";
import { DeleteDialog, RenewDialog } from "./signature-dialogs.tsx";
import { SignatureTable } from "./signature-table.tsx";

const ANY_USER = "";

/** The records that the user may sign. They can renew or delete them. */
export function SignaturesSection() {
  const loaded = useLoaded(async (client, call) => (await client.call(listSignatures, {}, call)).items);
  const [onlyLapsed, setOnlyLapsed] = useState(false);
  const [user, setUser] = useState<string>(ANY_USER);
  const [selected, setSelected] = useState<ReadonlySet<string>>(new Set());
  const [renewing, setRenewing] = useState<readonly SignatureView[] | null>(null);
  const [deleting, setDeleting] = useState<SignatureView | null>(null);
  const [renewal, setRenewal] = useState<Renewal | null>(null);

  const all = loaded.value ?? [];
  // The chosen user stays a choice after their last record was signed by somebody else.
  const users = [...new Set([ANY_USER, user, ...all.flatMap(({ signedBy }) => signedBy ?? [])])].toSorted();
  const shown = all.filter(
    ({ problem, signedBy }) => (!onlyLapsed || problem !== null) && (user === ANY_USER || signedBy === user),
  );
  const ticked = shown.filter(({ id }) => selected.has(id));
  const chosen =
    ticked.length > 0 ? ticked : shown.filter(({ problem, verified }) => problem !== null && verified);
  return (
    <Section
      title="Signed records"
      manual="concepts/signatures"
      lead="Jobs, rules and many settings count only with a user's signature. They stay in force when that user leaves. After a theft, renew those that you recognize, and delete the others. You see the records that you have the rights to sign."
      actions={
        <Button
          text={ticked.length > 0 ? `Renew ${ticked.length} selected…` : "Renew all…"}
          look="primary"
          disabled={chosen.length === 0}
          onClick={() => setRenewing(chosen)}
        />
      }
    >
      <div class="toolbar">
        <Checkbox value={onlyLapsed} onChange={setOnlyLapsed}>
          Only up for review
        </Checkbox>
        <InlineSelect
          label="User"
          value={user}
          choices={users.map((name) => [name, name === ANY_USER ? "All users" : name] as const)}
          onChange={setUser}
        />
      </div>
      {shown.some(({ verified }) => !verified) && (
        <p class="warning">
          “Renew all” leaves out unverified records, which any node of the mesh could have forged. Select
          those that you recognize, and delete the others.
        </p>
      )}
      {renewal !== null && <RenewalResult renewal={renewal} />}
      <LoadedContent loaded={loaded}>
        {() => (
          <SignatureTable records={shown} selected={selected} onSelect={setSelected} onDelete={setDeleting} />
        )}
      </LoadedContent>
      {renewing !== null && (
        <RenewDialog
          records={renewing}
          onDone={(result) => {
            setRenewal(result);
            setSelected(new Set());
            loaded.reload();
          }}
          onClose={() => setRenewing(null)}
        />
      )}
      {deleting !== null && (
        <DeleteDialog record={deleting} onDone={loaded.reload} onClose={() => setDeleting(null)} />
      )}
    </Section>
  );
}

function RenewalResult({ renewal: { failed, renewed } }: { readonly renewal: Renewal }) {
  return (
    <div role="status">
      <p>Renewed {countRecords(renewed.length)}.</p>
      {failed.length > 0 && (
        <div class="warning">
          Could not renew {countRecords(failed.length)}:
          <List look="bullets" items={[...new Set(failed.map(({ reason }) => reason))]} />
        </div>
      )}
    </div>
  );
}
