import type { VNode } from 'preact';
import { selectedProject } from '../shell/selection';
import { AllProjects } from './AllProjects';
import { OneProject } from './OneProject';
import './projects.css';

export function ProjectsPage(): VNode {
  const project = selectedProject();
  return project ? <OneProject key={project} id={project} /> : <AllProjects />;
}
