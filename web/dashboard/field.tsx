/** The control for one value in the call form. It follows from the value's type. */
import type { VNode } from 'preact';
import type { Shape } from '../../src/services/shape-type.js';
import { choiceIn, type Draft, type FieldForm, isBoolean, isFixed, isTyped, omissionOf, optionsOf } from './drafts.js';

interface FieldProps<S = Shape> extends Omit<FieldForm, 'shape'> {
  readonly shape: S;
  readonly draft: Draft;
  readonly onChange: (draft: Draft) => void;
}

const Box = ({ name, shape: declared, hint, draft, onChange }: FieldProps): VNode => {
  const shape = declared.kind === 'optional' ? declared.present : declared;
  const isNumber = shape.kind === 'int' || shape.kind === 'float';
  const limits = shape.kind === 'int' ? { min: shape.min, max: shape.max } : { step: 'any' };
  return (
    <label>
      <span>{name}</span>
      <input
        {...(isNumber && { type: 'number', required: shape === declared, ...limits })}
        {...(shape.kind === 'bigint' && { pattern: '0|-?[1-9][0-9]*', required: shape === declared })}
        value={draft.text ?? ''}
        placeholder={shape === declared ? hint : omissionOf(declared)}
        autocomplete="off"
        spellcheck={false}
        onInput={({ currentTarget }) => onChange({ text: currentTarget.value })}
      />
    </label>
  );
};

const Checkbox = ({ name, draft, onChange }: FieldProps): VNode => (
  <label>
    <span>{name}</span>
    <input
      type="checkbox"
      checked={draft.choice === 1}
      onChange={({ currentTarget }) => onChange({ choice: Number(currentTarget.checked) })}
    />
  </label>
);

const Choice = ({ name, shape, draft, onChange }: FieldProps): VNode => {
  const options = optionsOf(shape);
  const choice = choiceIn(options, draft);
  const option = options[choice];
  return (
    <>
      <label>
        <span>{name}</span>
        <select
          value={choice}
          onChange={({ currentTarget }) => onChange({ ...draft, choice: Number(currentTarget.value) })}
        >
          {options.map(({ label }, i) => (
            <option key={i} value={i}>
              {label}
            </option>
          ))}
        </select>
      </label>
      {option !== undefined && 'shape' in option && (
        <Field
          name={`${name} (${option.label})`}
          shape={option.shape}
          draft={draft.chosen ?? {}}
          onChange={(chosen) => onChange({ ...draft, chosen })}
        />
      )}
    </>
  );
};

const List = ({
  name,
  shape,
  draft: { items = [] },
  onChange,
}: FieldProps<Shape & { readonly kind: 'list' }>): VNode => (
  <fieldset>
    <legend>{name}</legend>
    {items.map((item, i) => (
      <div key={i} class="item">
        <Field
          name={`${name}[${i}]`}
          shape={shape.item}
          draft={item}
          onChange={(draft) => onChange({ items: items.with(i, draft) })}
        />
        <button
          type="button"
          aria-label={`Remove ${name}[${i}]`}
          onClick={() => onChange({ items: items.toSpliced(i, 1) })}
        >
          Remove
        </button>
      </div>
    ))}
    {items.length < shape.lengthMax && (
      <button type="button" aria-label={`Add to ${name}`} onClick={() => onChange({ items: [...items, {}] })}>
        Add
      </button>
    )}
  </fieldset>
);

const Struct = ({
  name,
  shape,
  draft: { fields = {} },
  onChange,
}: FieldProps<Shape & { readonly kind: 'struct' }>): VNode | null => {
  const open = Object.entries(shape.fields).filter(([, field]) => !isFixed(field));
  return open.length === 0 ? null : (
    <fieldset>
      <legend>{name}</legend>
      {open.map(([key, field]) => (
        <Field
          key={key}
          name={key}
          shape={field}
          draft={fields[key] ?? {}}
          onChange={(draft) => onChange({ fields: { ...fields, [key]: draft } })}
        />
      ))}
    </fieldset>
  );
};

export const Field = (props: FieldProps): VNode => {
  const { shape } = props;
  if (isTyped(shape.kind === 'optional' ? shape.present : shape)) return <Box {...props} />;
  if (shape.kind === 'list') return <List {...props} shape={shape} />;
  if (shape.kind === 'struct') return <Struct {...props} shape={shape} />;
  return isBoolean(shape) ? <Checkbox {...props} /> : <Choice {...props} />;
};
