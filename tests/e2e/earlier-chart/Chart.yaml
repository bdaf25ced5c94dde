apiVersion: v2
name: opennebula
description: The names, volumes and Secrets of a release of the chart 0.2.6, which the scenarios in migration.rs start from
version: 0.2.6
