import { listCertificates, renewCertificate } from "@pi-controller/access/contract";
import type { CertificateList, CertificateView } from "@pi-controller/schema";
import { Button } from "../../components/button.tsx";
import { ListTable } from "../../components/list-table.tsx";
import { LoadedContent } from "../../components/loaded-content.tsx";
import { CodeList, Section } from "../../components/panel.tsx";
import { useClient, useMay, usePeerNow } from "../../context.ts";
import { formatFromNow, formatMoment } from "../../format/time.ts";
import { SubmissionError, useSubmission } from "../../forms/submission.tsx";
import { type Loaded, useLoaded, useNameOf, usePeerName } from "../../session/session-context.ts";
import { type Expiry, expiryOf, type Life } from "./expiry.ts";
import { OwnCertificatesSection } from "./own-certificates-section.tsx";
import { RootSection } from "./root-section.tsx";
import { TrustInstructions } from "./trust-instructions.tsx";
import { WaitingSection } from "./waiting-section.tsx";

/** The mesh's certificates, and instructions for trusting its root. */
export function CertificatesSection() {
  const mayList = useMay()("list", "certificates");
  return mayList ? <WithList /> : <TrustInstructions root={null} />;
}

function WithList() {
  const loaded = useLoaded((peer, call) => peer.call(listCertificates, {}, call));
  const root = loaded.value?.items.find(({ kind }) => kind === "root") ?? null;
  return (
    <>
      {loaded.value !== null && <WaitingSection list={loaded.value} onChanged={loaded.reload} />}
      <TrustInstructions root={root} />
      <RootSection onChanged={loaded.reload} />
      <Certificates loaded={loaded} />
      <OwnCertificatesSection />
    </>
  );
}

function Certificates({ loaded }: { readonly loaded: Loaded<CertificateList> }) {
  const client = useClient();
  const submission = useSubmission();
  const mayRenew = useMay()("update", "certificates");
  const nameOf = useNameOf();
  const peerName = usePeerName();
  const renew = () => submission.run(async () => loaded.replace(await client.call(renewCertificate, {})));
  return (
    <Section
      title="Certificates"
      manual="guides/names#a-browser-without-warnings"
      lead="The root certificate signs one authority per node, limited to that node’s names. Each node uses it to renew its own certificate."
      actions={
        mayRenew && (
          <Button
            text={submission.busy ? "Renewing…" : `Renew certificate of ${peerName}`}
            disabled={submission.busy}
            onClick={() => void renew()}
          />
        )
      }
    >
      <SubmissionError of={submission} what="Could not renew the certificate" />
      <LoadedContent loaded={loaded}>
        {({ items, hsts }) => (
          <>
            <ListTable
              label="Certificates"
              rows={sorted(items, nameOf)}
              keyOf={({ fingerprint }) => fingerprint}
              empty={<p>No certificates yet.</p>}
              columns={[
                {
                  label: "Certificate",
                  cell: (certificate) => (
                    <>
                      <b>{kinds[certificate.kind]}</b>
                      {certificate.node !== null && <> of {nameOf(certificate.node)}</>}
                    </>
                  ),
                },
                { label: "Expires", cell: (certificate) => <ExpiryBar {...certificate} /> },
                { label: "Names", cell: namesOf },
                { label: "SHA-256", cell: fingerprintsOf },
              ]}
            />
            <p class="muted">
              {hsts
                ? "HSTS is on: browsers that have visited this node refuse plain HTTP."
                : "HSTS is off. Turn it on with --hsts once all your browsers trust the root certificate."}
            </p>
          </>
        )}
      </LoadedContent>
    </Section>
  );
}

const kinds: Readonly<Record<CertificateView["kind"], string>> = {
  root: "Mesh root certificate",
  "node-authority": "Certificate authority",
  leaf: "Server certificate",
  "self-signed": "Self-signed (temporary)",
};
const order: readonly CertificateView["kind"][] = ["root", "node-authority", "leaf", "self-signed"];

function fingerprintsOf({ fingerprint, fingerprintByName }: CertificateView) {
  const short = (text: string) => <code title={text}>{text.slice(0, 23)}…</code>;
  if (fingerprintByName === undefined) return short(fingerprint);
  return (
    <>
      <div>{short(fingerprintByName)} by name</div>
      <div>{short(fingerprint)} by address</div>
    </>
  );
}

function sorted(items: readonly CertificateView[], nameOf: (id: string) => string): CertificateView[] {
  const key = ({ node, kind }: CertificateView) =>
    `${node === null ? "" : nameOf(node)} ${node ?? ""} ${order.indexOf(kind)}`;
  return [...items].sort((left, right) => (key(left) < key(right) ? -1 : 1));
}

function namesOf({ names }: CertificateView) {
  if (names.length === 0) return <span class="muted">signing only</span>;
  return <CodeList texts={names} />;
}

const notes: Readonly<Record<Expiry["state"], string>> = {
  "not-yet": "not valid yet: check the node’s clock",
  good: "",
  soon: "must be replaced before this date",
  late: "should have been renewed by now",
  expired: "",
};

/** A certificate's expiry as text, and its lifetime as a bar that marks the renewal. */
function ExpiryBar(life: Life) {
  const now = usePeerNow();
  if (now === null) return <span>{formatMoment(life.notAfter)}</span>;
  const { used, renewal, state } = expiryOf(life, now);
  return (
    <span class={`expiry expiry-${state}`}>
      <time dateTime={life.notAfter} title={formatMoment(life.notAfter)}>
        {state === "expired" ? "expired " : ""}
        {formatFromNow(life.notAfter, now)}
      </time>
      <span class="expiry-bar" aria-hidden="true">
        <span class="expiry-used" style={{ width: `${used * 100}%` }} />
        {renewal !== null && <span class="expiry-renewal" style={{ left: `${renewal * 100}%` }} />}
      </span>
      {life.renewsAt !== null && state === "good" && (
        <small>renews automatically {formatFromNow(life.renewsAt, now)}</small>
      )}
      {notes[state] !== "" && <small class="problem">{notes[state]}</small>}
    </span>
  );
}
