import { Checkbox, Field } from "../../forms/fields.tsx";

interface NameProperties {
  readonly name: string;
  readonly value: string;
  readonly onInput: (value: string) => void;
}

/** Asks for an app's name before its data is deleted. */
export function NameConfirmation({ name, ...field }: NameProperties) {
  return <Field {...field} label={`Type ${name} to confirm`} />;
}

/** Lets a move or restore go ahead although some of the app's mounts stay behind. */
export function HostDataChoice(choice: {
  readonly value: boolean;
  readonly onChange: (value: boolean) => void;
}) {
  return (
    <Checkbox {...choice}>
      Go ahead even if it mounts host folders or external volumes, which are not copied
    </Checkbox>
  );
}
