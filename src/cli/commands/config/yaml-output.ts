/** The layout of generated YAML. */
import { type Document, isPair, isScalar, visit } from 'yaml';

const flowCharsMax = 80;

/** The text of `document`. Short lists and maps of plain values take one line. */
export const yamlText = (document: Document): string => {
  visit(document, {
    Collection: (_, collection) => {
      const isFlat = collection.items.every((item) => isScalar(isPair(item) ? item.value : item));
      const json = JSON.stringify(collection);
      if (isFlat && json.length <= flowCharsMax && !json.includes('\\n')) collection.flow = true;
    },
  });
  return document.toString({ lineWidth: 0 });
};
