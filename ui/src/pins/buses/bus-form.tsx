import { type GpioView, spiTransactionSchema, transferI2c, transferSpi } from "@pi-controller/pins/contract";
import { parseInput } from "@pi-controller/schema";
import { useState } from "preact/hooks";
import { usePinRights } from "../../context.ts";
import { choicesOf, Field, SelectField, useDraft } from "../../forms/fields.tsx";
import { Form } from "../../forms/form.tsx";
import { useSession } from "../../session/session-context.ts";
import { kindOf } from "../resource.ts";
import {
  bytesIn,
  formatAscii,
  formatHexBytes,
  type I2cDraft,
  operationOf,
  operationText,
} from "./exchanges.ts";

/** The result of a transaction. */
interface Exchanged {
  readonly what: string;
  /** Null for a write. */
  readonly bytes: readonly number[] | null;
}

interface ExchangeProperties {
  readonly view: GpioView;
  readonly token: string;
  readonly onExchanged: (result: Exchanged) => void;
}

const MAX_SHOWN = 6;

/** Sends transactions to a bus device that the user has reserved. */
export function BusForm({ view }: { readonly view: GpioView }) {
  const mayWrite = usePinRights()("update", view.namespace);
  const [results, setResults] = useState<readonly Exchanged[]>([]);
  const { token } = view;
  if (!mayWrite || token === null) return null;
  const Form = kindOf(view.resource) === "i2c" ? I2cForm : SpiForm;
  return (
    <div class="drive">
      <Form
        view={view}
        token={token}
        onExchanged={(result) => setResults((before) => [result, ...before].slice(0, MAX_SHOWN))}
      />
      {results.length > 0 && (
        <ol class="exchanges" aria-label="Responses, newest first" aria-live="polite">
          {results.map(({ what, bytes }, index) => (
            <li key={results.length - index}>
              <small>{what}</small>
              {bytes === null ? (
                <span>done</span>
              ) : (
                <code>
                  {formatHexBytes(bytes)} <span class="muted">{formatAscii(bytes)}</span>
                </code>
              )}
            </li>
          ))}
        </ol>
      )}
    </div>
  );
}

const operations = choicesOf<I2cDraft["op"]>({
  "read-register": "Read a register",
  "write-register": "Write a register",
  read: "Read",
  write: "Write",
});

/** Reads and writes an I2C device. */
function I2cForm({ view, token, onExchanged }: ExchangeProperties) {
  const { client } = useSession();
  const [draft, field] = useDraft<I2cDraft>({ op: "read-register", register: "00", length: "1", bytes: "" });
  const exchange = async () => {
    const operation = operationOf(draft);
    const { results } = await client.call(transferI2c, { id: view.id, token, operations: [operation] });
    onExchanged({ what: operationText(operation), bytes: results[0] ?? null });
  };
  return (
    <Form action="Send" busyText="Sending…" onSubmit={exchange}>
      <SelectField label="Transaction" {...field("op")} choices={operations} />
      {draft.op.endsWith("-register") && (
        <Field label="Register, in hexadecimal" {...field("register")} code />
      )}
      {draft.op.startsWith("read") ? (
        <Field label="Number of bytes" {...field("length")} inputMode="numeric" />
      ) : (
        <Field label="Bytes, in hexadecimal" {...field("bytes")} code placeholder="48 0a" />
      )}
    </Form>
  );
}

/** Exchanges bytes with an SPI device: for each one sent, one comes back. */
function SpiForm({ view, token, onExchanged }: ExchangeProperties) {
  const { client } = useSession();
  const [draft, field] = useDraft({ bytes: "", mode: "0", speedHz: "500000" });
  const exchange = async () => {
    const sent = bytesIn(draft.bytes);
    const body = {
      token,
      mode: Number(draft.mode),
      speedHz: Number(draft.speedHz),
      transfers: [{ bytes: sent }],
    };
    const transaction = parseInput(spiTransactionSchema, body, "transaction");
    const { results } = await client.call(transferSpi, { ...transaction, id: view.id });
    onExchanged({ what: `exchanged ${sent.length}`, bytes: results[0] ?? null });
  };
  return (
    <Form action="Exchange" busyText="Sending…" onSubmit={exchange}>
      <Field label="Bytes to send, in hexadecimal" {...field("bytes")} code placeholder="9f 00 00 00" />
      <SelectField
        label="Mode"
        {...field("mode")}
        choices={[
          ["0", "0: clock idles low, sampled on the rising edge"],
          ["1", "1: clock idles low, sampled on the falling edge"],
          ["2", "2: clock idles high, sampled on the falling edge"],
          ["3", "3: clock idles high, sampled on the rising edge"],
        ]}
      />
      <Field label="Clock, in Hz" {...field("speedHz")} inputMode="numeric" />
    </Form>
  );
}
