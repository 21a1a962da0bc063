/** A cluster as it was when a test failed: all of it is in the file. */
import type { ReportData } from '../kit/report/write-report.js';
import type { DataSource } from './source.js';

export function readEmbeddedReport(document: Document): ReportData | null {
  const text = document.getElementById('recorded')?.textContent;
  return text === undefined || text === null ? null : (JSON.parse(text) as ReportData);
}

export function recordedSource({ picture, events }: ReportData): DataSource {
  return {
    isAlive: false,
    hasKeys: false,
    call: <T>(method: string) =>
      method === 'pictureChanges'
        ? Promise.resolve({
            ...picture,
            events,
            number: 1,
            names: picture.nodes.map(({ name }) => name),
          } as T)
        : Promise.reject(new Error('This is a report: the cluster is no longer running.')),
  };
}
